using Google.Protobuf;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>Expresses the store's calls as messages of the Doozer protocol. A derived class delivers them.</summary>
/// <param name="route">The node's description of itself and its features.</param>
internal abstract class ProtocolChannel(RouteAnswer route) : IStoreChannel
{
    public async Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(request);
        var (status, response) = await CallAsync(DoozerVerb.Transaction, call, cancellationToken, request.Author)
            .ConfigureAwait(false);
        if (status.Error != DoozerErrorCode.None)
        {
            return new(status.Error, status.Detail, default, 0) { RetryAfterMs = response.RetryAfterMs, IsFull = response.Full };
        }

        var answer = TransactionAnswer.Parser.ParseFrom(response.Value);
        DoozerFound[]? found = null;
        if (request.Read is { } paths)
        {
            found = await GetReadResultsAsync(paths, answer, cancellationToken).ConfigureAwait(false);
        }

        return new(
            answer.Succeeded ? DoozerErrorCode.None : DoozerErrorCode.RevisionMismatch,
            null,
            new(answer.Revision),
            answer.Position,
            answer.AtLeader,
            found)
        {
            TimeMs = answer.TimeMs,
        };
    }

    public async Task<WriteReply[]> WriteAll(WriteRequest[] requests)
    {
        var calls = Array.ConvertAll(requests, request => Write(request, CancellationToken.None));
        await ((Task)Task.WhenAll(calls)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var lost = calls.Select(call => call.Exception?.InnerException).OfType<Exception>().ToList();
        if (lost.Count == 0)
        {
            return Array.ConvertAll(calls, call => call.Result);
        }

        // The batch fails as a whole. If any request was sent, all must be treated as possibly applied.
        var isUnsent = lost.Count == calls.Length && !lost.Exists(RetriedCall<WriteReply>.WasSent);
        throw isUnsent ? lost[0] : new IOException(lost[0].Message, lost[0]);
    }

    public async Task<LeaseReply> Leases(LeaseRequest request)
    {
        var call = new LeaseCall { Prolong = request.Prolong };
        call.Leases.AddRange(request.Leases.Select(lease => lease.Value));
        var (status, response) = await CallAsync(DoozerVerb.Lease, call, CancellationToken.None).ConfigureAwait(false);
        return new(
            status, status.Error == DoozerErrorCode.None ? [.. LeaseAnswer.Parser.ParseFrom(response.Value).RemainingMs] : []);
    }

    public virtual async Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(ReadKind.File, request);
        var (status, answer) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        return new(status, answer.Files.Count == 0 ? null : TcpMessages.ToEntry(answer.Files[0]));
    }

    public async Task<GetReply?[]> GetAll(PathRequest[] requests) =>
        await Task.WhenAll(Array.ConvertAll(requests, request => Get(request, CancellationToken.None))).ConfigureAwait(false);

    public virtual async Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(ReadKind.Stat, request);
        var (status, answer) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        var author = answer.HasAuthor ? answer.Author : null;
        return new(status, new(new(answer.Rev), answer.Len) { TimeMs = answer.TimeMs, Author = author, Lease = answer.Lease });
    }

    public async Task<ListReply> List(PathRequest request, CancellationToken cancellationToken)
    {
        // The route of a CompatibleConnection reports no features. Without the wait, the caller uses a watch.
        var call = TcpMessages.ToCall(ReadKind.Names, route.SupportsAdd ? request : request with { WaitMs = 0 });
        var (status, answer) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        return new(status, [.. answer.Names], answer.More) { BeforeExists = answer.BeforeExists };
    }

    public virtual async Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(ReadKind.Files, new(request.Glob, request.Read, request.After, request.Limit));
        var (status, answer) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        return new(status, [.. answer.Files.Select(TcpMessages.ToEntry)], answer.More);
    }

    public virtual async Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(ReadKind.Position, new("", read));
        var (status, _) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        return status with { Cluster = route.ClusterId };
    }

    public async Task<RouteReply> Route()
    {
        var (status, response) = await CallAsync(DoozerVerb.Route, new RouteCall(), CancellationToken.None).ConfigureAwait(false);
        if (status.Error != DoozerErrorCode.None)
        {
            return new(route.Node, [], status);
        }

        var answer = RouteAnswer.Parser.ParseFrom(response.Value);
        return new(
            answer.Node,
            [.. answer.Nodes.Select(node => node.Node)],
            new(DoozerErrorCode.None, null, new(answer.Revision), answer.Position, answer.ClusterId))
        {
            SupportsAdd = answer.SupportsAdd,
            MaxValueBytes = answer.MaxValueBytes,
        };
    }

    public async Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken)
    {
        var call = new FollowCall
        {
            Alone = new() { Glob = request.Glob, From = request.From.Value },
            WaitMs = (int)request.MaxWait.TotalMilliseconds,
            Limit = request.Limit,
        };

        // An older node rejects a request with an unknown field. Without it, that node answers TOO_LATE for a purged change.
        if (request.IncludesPurged && route.SupportsPurged)
        {
            call.Purged = true;
        }

        var (status, response) = await CallAsync(DoozerVerb.Follow, call, cancellationToken).ConfigureAwait(false);
        var answer = FollowAnswer.Parser.ParseFrom(response.Value);
        status = status with { Revision = new(answer.Revision) };
        return new(status, TcpMessages.ToEvents(answer), new(answer.Next)) { CompleteThrough = new(answer.CompleteThrough) };
    }

    /// <summary>Sends the message of a verb, and returns the response with its error, if it has one.</summary>
    protected abstract Task<(ReadStatus Status, Response Response)> CallAsync(
        int verb, IMessage call, CancellationToken cancellationToken, string? author = null);

    /// <summary>Reads a value that the response to a committed transaction has omitted.</summary>
    protected virtual async Task<GetReply> GetAfterCommitAsync(
        string path, Revision revision, CancellationToken cancellationToken)
    {
        try
        {
            return await Get(new(path, DoozerRead.At(revision)), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (!RetriedCall<WriteReply>.WasSent(exception))
        {
            // Only the read was not sent. The caller must not conclude that the transaction had no effect.
            throw new IOException($"'{path}' could not be read after the transaction: {exception.Message}", exception);
        }
    }

    private async Task<(ReadStatus Status, ReadAnswer Answer)> ReadAsync(ReadCall call, CancellationToken cancellationToken)
    {
        var (status, response) = await CallAsync(DoozerVerb.Read, call, cancellationToken).ConfigureAwait(false);
        var answer = ReadAnswer.Parser.ParseFrom(response.Value);
        return (status with { Revision = new(answer.Revision), Position = answer.Position }, answer);
    }

    /// <summary>Returns the results of a transaction's reads, fetching the values that did not fit into the response.</summary>
    private async Task<DoozerFound[]?> GetReadResultsAsync(
        string[] paths, TransactionAnswer answer, CancellationToken cancellationToken)
    {
        var found = new DoozerFound[paths.Length];
        for (var i = 0; i < found.Length; i++)
        {
            var read = answer.Found[i];
            var value = read.Value.Memory;
            if (!read.HasValue && read.Rev > 0)
            {
                var file = await GetAfterCommitAsync(paths[i], new(answer.Revision), cancellationToken).ConfigureAwait(false);
                if (file.Status.Error == DoozerErrorCode.TooLate)
                {
                    return null;
                }

                value = file.Entry?.Value
                    ?? throw new IOException($"'{paths[i]}' could not be read after the transaction: {file.Status.Detail}");
            }

            var author = read.HasAuthor ? read.Author : null;
            var stat = new DoozerStat(new(read.Rev), read.Len) { TimeMs = read.TimeMs, Author = author, Lease = read.Lease };
            found[i] = new(paths[i], stat, value);
        }

        return found;
    }
}
