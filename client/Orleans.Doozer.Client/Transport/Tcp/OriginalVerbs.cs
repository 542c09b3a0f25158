using System.Collections.Concurrent;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

/// <summary>
/// Emulates READ and FOLLOW with the verbs of the original protocol, for the Go doozerd and to copy the data of old nodes.
/// </summary>
internal sealed class OriginalVerbs(WireConnection wire, TimeProvider time)
{
    // WALK and GETDIR return one entry for each request, so requests are pipelined.
    private const int Window = 64;

    // This bounds the values that a node can make the client hold. A directory may have any number of names.
    private const int MaxEntries = 20_000;

    // A WAIT cannot be canceled, so one that outlives its FOLLOW is kept for the next.
    private readonly ConcurrentDictionary<string, (long From, Task<Response> Change)> _waits = new(StringComparer.Ordinal);

    /// <summary>Answers a READ. The answer is never split into pages.</summary>
    /// <param name="send">Sends a request, and returns the response whether or not it is an error.</param>
    /// <param name="call">The READ.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public static async Task<Response> ReadAsync(
        Func<Request, CancellationToken, Task<Response>> send, ReadCall call, CancellationToken cancellationToken)
    {
        var answer = new ReadAnswer();
        var isExact = call.Consistency == (int)ReadConsistency.At;
        if (isExact)
        {
            answer.Revision = call.Revision;
        }
        else if (call.Consistency == (int)ReadConsistency.AtLeast || call.Kind is ReadKind.Position or ReadKind.Names)
        {
            var current = await send(new() { Verb = DoozerVerb.Revision }, cancellationToken).ConfigureAwait(false);
            if (current.HasErrCode)
            {
                return current;
            }

            answer.Revision = Math.Max(call.Revision, current.Rev);
        }

        var last = call.Kind switch
        {
            ReadKind.File => Add(await SendAsync(DoozerVerb.Get).ConfigureAwait(false), call.Path),
            ReadKind.Stat => await SendAsync(DoozerVerb.Stat).ConfigureAwait(false),
            ReadKind.Files => await ListAsync(DoozerVerb.Walk, file => Add(file, file.Path)).ConfigureAwait(false),
            ReadKind.Names when call.HasBefore => new() { ErrCode = ServerError.UnknownVerb },
            ReadKind.Names => await ListAsync(DoozerVerb.GetDirectory, name => answer.Names.Add(name.Path)).ConfigureAwait(false),
            _ => new(),
        };
        (answer.Rev, answer.Len) = (last.Rev, last.Len);
        return last.HasErrCode ? last : new() { Rev = answer.Revision, Value = answer.ToByteString() };

        Task<Response> SendAsync(int verb, int? offset = null)
        {
            var request = new Request { Verb = verb, Path = call.Path };
            if (answer.HasRevision)
            {
                request.Rev = answer.Revision;
            }

            if (offset is { } index)
            {
                request.Offset = index;
            }

            return send(request, cancellationToken);
        }

        Response Add(Response file, string path)
        {
            if (file.Rev > 0 || call.Kind == ReadKind.Files)
            {
                answer.Files.Add(new FileState { Path = path, Value = file.Value, Rev = file.Rev });
            }

            return file;
        }

        async Task<Response> ListAsync(int verb, Action<Response> add)
        {
            for (var first = 0; first < MaxEntries || verb == DoozerVerb.GetDirectory; first += Window)
            {
                var window = Enumerable.Range(first, Window).Select(offset => SendAsync(verb, offset));
                foreach (var entry in await Task.WhenAll(window).ConfigureAwait(false))
                {
                    if (entry.HasErrCode)
                    {
                        return entry.ErrCode == ServerError.Range ? new() : entry;
                    }

                    add(entry);
                }
            }

            return new() { ErrCode = ServerError.Other, ErrDetail = $"more than {MaxEntries} files match {call.Path}" };
        }
    }

    /// <summary>Answers a FOLLOW of one pattern with at most one change. Streams are not emulated.</summary>
    public async Task<Response> FollowAsync(FollowCall call, CancellationToken cancellationToken)
    {
        if (call.Alone is not { } pattern)
        {
            // Watches send this as a liveness probe, so it must still reach the node.
            _ = await wire.CallAsync(new() { Verb = DoozerVerb.Self }, cancellationToken).ConfigureAwait(false);
            return new() { ErrCode = ServerError.UnknownVerb };
        }

        if (!_waits.TryGetValue(pattern.Glob, out var wait) || wait.From != pattern.From)
        {
            var request = new Request { Verb = DoozerVerb.Wait, Path = pattern.Glob, Rev = pattern.From };
            _waits[pattern.Glob] = wait = (pattern.From, wire.CallAsync(request, CancellationToken.None));
            wait.Change.Abandon();
        }

        await ((Task)wait.Change).WaitAsync(TimeSpan.FromMilliseconds(call.WaitMs), time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        var answer = new FollowAnswer { Next = pattern.From };
        if (wait.Change.IsCompleted)
        {
            _waits.TryRemove(new(pattern.Glob, wait));
            var change = await wait.Change.ConfigureAwait(false);
            if (change.HasErrCode)
            {
                return change;
            }

            answer.Changes.Add(ToChange(change, pattern.From));
            answer.Next = change.Rev + 1;
        }

        // The original protocol has no transactions, so each change is complete.
        answer.Revision = answer.Next - 1;
        answer.CompleteThrough = answer.Revision;
        return new() { Value = answer.ToByteString(), Rev = answer.Changes.Count > 0 ? answer.Revision : 0 };
    }

    /// <summary>Converts the response to a WAIT.</summary>
    /// <exception cref="CommandException">The change is older than requested. It would be delivered again and again.</exception>
    public static FileChange ToChange(Response change, long from)
    {
        if (!change.HasRev || change.Rev < from)
        {
            throw new CommandException(
                $"the node sent a change with revision {change.Rev}, but revision {from} or later was requested");
        }

        var file = new FileState { Path = change.Path, Value = change.Value, Rev = change.Rev };
        (file.TimeMs, file.Author) = (change.TimeMs, change.Author);
        return (change.Flags & DoozerFlag.Set) != 0 ? new() { File = file, Kind = (int)DoozerEventKind.Set }
            : (change.Flags & DoozerFlag.Delete) != 0 ? new() { File = file, Kind = (int)DoozerEventKind.Delete }
            : new() { File = file };
    }
}
