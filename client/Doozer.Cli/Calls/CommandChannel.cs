using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// Carries the calls of the .NET client in a command's requests. The calls thus share the timeouts and retries of those requests,
/// and a node's error becomes the same <see cref="ServerErrorException"/>.
/// </summary>
/// <remarks>
/// Single reads use the original verbs. Every server has those, so such a read never takes a second request. It is linearizable
/// unless it names an exact revision.
/// </remarks>
/// <param name="sendAsync">Sends a request, and returns a server error as a response.</param>
internal class CommandChannel(Func<Request, CancellationToken, Task<Response>> sendAsync)
    : ProtocolChannel(new RouteAnswer()), IStoreTransport
{
    /// <summary>Gets the client. It has neither watches nor locks, so it holds nothing that must be disposed.</summary>
    internal IDoozer Client => field ??= new DoozerClient(_ => this, new() { Author = null }, new(), null, null, null);

    bool IStoreTransport.RetriesItself => true;

    IStoreChannel IStoreTransport.this[int index] => this;

    IWatchChannel IStoreTransport.GetWatchChannel(string node) =>
        throw new NotSupportedException($"a command watches with {nameof(ChangeFeed)}");

    public override async Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken)
    {
        Response file = await RequireAsync(CreateRead(DoozerVerb.Get, request), cancellationToken);
        if (file is { Rev: DoozerRevision.Missing, Value.IsEmpty: true })
        {
            return new(default, null);
        }

        return new(default, new(request.Path, file.Value.Memory, new(file.Rev))
        {
            TimeMs = file.TimeMs,
            Author = file.Author,
            Lease = file.Lease,
        });
    }

    public override async Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken)
    {
        Response found = await RequireAsync(CreateRead(DoozerVerb.Stat, request), cancellationToken);
        return new(default, new(new(found.Rev), found.Len) { TimeMs = found.TimeMs, Author = found.Author, Lease = found.Lease });
    }

    public override async Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken)
    {
        Response latest = await RequireAsync(new Request { Verb = DoozerVerb.Revision }, cancellationToken);
        return latest.HasRev
            ? new(DoozerErrorCode.None, null, new(latest.Rev), 0)
            : throw new CommandException("the node's answer has no revision");
    }

    /// <summary>Reads a page of files, and fails if a faulty node would repeat files or make the walk endless.</summary>
    public override async Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken)
    {
        WalkReply page = await base.Walk(request, cancellationToken);
        IEnumerable<string> paths = page.Entries.Select(file => file.Path);
        bool isInOrder = paths.Zip(paths.Prepend(request.After ?? ""), WalkOrder.Follows).All(follows => follows);
        if (!isInOrder || page is { More: true, Entries: [] })
        {
            throw new CommandException($"cannot list {request.Glob}: the node repeats files that it has sent; try another node");
        }

        return page;
    }

    protected override async Task<(ReadStatus Status, Response Response)> CallAsync(
        int verb, IMessage call, CancellationToken cancellationToken, string? author = null) =>
        (default, await RequireAsync(CreateRequest(verb, call), cancellationToken));

    private static Request CreateRead(int verb, PathRequest read)
    {
        var request = new Request { Verb = verb, Path = read.Path };
        if (read.Read.Consistency == ReadConsistency.At)
        {
            request.Rev = read.Read.Revision.Value;
        }

        return request;
    }

    /// <summary>Creates a request that repeats the call's path and revision, which errors name and the session checks.</summary>
    private static Request CreateRequest(int verb, IMessage call)
    {
        var request = new Request { Verb = verb, Value = call.ToByteString() };
        switch (call)
        {
            case ReadCall { Consistency: (int)ReadConsistency.At } exact:
                request.Path = exact.Path;
                request.Rev = exact.Revision;
                break;
            case ReadCall read:
                request.Path = read.Path;
                break;
            case FollowCall poll:
                request.Rev = poll.Alone.From;
                break;
        }

        return request;
    }

    private async Task<Response> RequireAsync(Request request, CancellationToken cancellationToken)
    {
        Response response = await sendAsync(request, cancellationToken);
        return response.HasErrCode ? throw PathErrors.From(request, response) : response;
    }
}
