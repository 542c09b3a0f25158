using System.Diagnostics.CodeAnalysis;
using System.Net;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Front;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>What the requests of one connection share: the store, what the client may do, where its listing stands, and when to give
/// up.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A write may outlive the connection; these hold nothing but memory.")]
internal sealed class Session(
    IStoreNode? node, DoozerGatewayOptions options, GatewayMetrics metrics, GatewayGuards guards, EndPoint? client,
    TimeProvider? clock = null)
{
    private const int FarBack = 1000;
    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationTokenSource _aborted = new();
    private readonly SemaphoreSlim _walking = new(1);
    private readonly WalkCursor _cursor = new();
    private IStoreNode? _node = node;
    private ReadRequests? _reads = node is null ? null : new(node, clock ?? TimeProvider.System);

    /// <summary>Gets the startup state of the node. It is required for a session without a store.</summary>
    public NodeStartup? Startup { get; init; }

    /// <summary>The store.</summary>
    /// <exception cref="DoozerUnavailableException">The node had no store when the connection opened.</exception>
    public IStoreNode Node => _node ?? throw Startup!.CreateRefusal();

    /// <summary>Its reads, as Orleans clients get them.</summary>
    /// <exception cref="DoozerUnavailableException">The node had no store when the connection opened.</exception>
    public ReadRequests Reads => _reads ?? throw Startup!.CreateRefusal();

    /// <summary>Gets the name of the store, even if the node does not have it yet.</summary>
    public string Store => _node?.Store ?? Options.Store;

    /// <summary>Gets the node's id, with or without a store.</summary>
    public NodeId Self => _node?.Self ?? Startup!.Status.Node;

    /// <summary>Gets the node's status, with or without a store.</summary>
    public NodeStatus Status => _node?.Status ?? Startup!.Status;

    /// <summary>Gets whether the node has a store that has received the cluster's data.</summary>
    public bool HasJoined => _node is { HasJoined: true };

    /// <summary>Its stream of watches.</summary>
    public SessionWatches Watches { get; } = new(guards, client) { Store = node as IServedStore };

    /// <summary>What a real node has besides; null for a store of another kind.</summary>
    public IServedStore? Served => Watches.Store;

    /// <summary>The stores on this node; null where there is only this one.</summary>
    public IStoreNodes? Stores { get; init; }

    /// <summary>Whether something was asked of the store: then the connection stays with it.</summary>
    public bool HasBegun { get; set; }

    /// <summary>The limits.</summary>
    public DoozerGatewayOptions Options { get; } = options;

    /// <summary>What it shares with all other connections.</summary>
    public GatewayGuards Guards { get; } = guards;

    /// <summary>Ends the connection without an answer, for a reason.</summary>
    public Action<string>? HangUp { get; init; }

    /// <summary>Ends the connection once all that was asked has been answered.</summary>
    public Action? Leave { get; init; }

    /// <summary>Where the client is.</summary>
    public EndPoint? Client { get; } = client;

    /// <summary>Who the client is, for the audit trail: his address, and his name where there is one.</summary>
    public string Who { get; set; } = $"{(client as IPEndPoint)?.Address}";

    /// <summary>Gets the secrets or the access token that the client has presented.</summary>
    public Credentials Credentials { get; } = new(options.ReadWriteSecret, options.ReadOnlySecret);

    /// <summary>Gets the client's permissions.</summary>
    public Principal Principal => Credentials.Principal;

    /// <summary>The longest frame that it may send. Whoever may not write has nothing large to say, and could have the node keep it.</summary>
    public int FrameBytesMax =>
        Principal.CanWrite ? Options.MaxFrameBytes : Math.Min(Options.MaxFrameBytes, DoozerGatewayOptions.FrameOverheadBytes);

    /// <summary>Judges each request while no majority has confirmed the client's access token; else null.</summary>
    public TokenHolder? Unconfirmed { get; set; }

    /// <summary>Why there is no place for the client, which is told so with its first answer; null when there is one.</summary>
    public string? Surplus { get; set; }

    /// <summary>Where its copy of the store stands.</summary>
    public SnapshotCursor Snapshot { get; } = new();

    /// <summary>The client sends no more: what waits for the future is given up.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>The client cannot be answered any more: reads are given up. Writes go on; a client may send one and hang up.</summary>
    public CancellationToken Aborted => _aborted.Token;

    /// <summary>From here on the connection is about another store of this node.</summary>
    /// <returns>Why it cannot be; null when it is.</returns>
    /// <exception cref="DoozerException">There is no such store here.</exception>
    public string? Choose(string store)
    {
        var served = Options.OtherStores.Prepend(Options.Store);
        if (Stores is null || !served.Contains(store, StringComparer.Ordinal))
        {
            return $"this port serves the store '{string.Join("' and '", served)}' only; to serve another one, name it in the nodes' DoozerGatewayOptions.OtherStores";
        }

        if (Principal.Token is not null || Unconfirmed is not null)
        {
            return $"access tokens are valid in the store '{Options.Store}' only; to use the store '{store}', give this program the cluster's secret";
        }

        // What is under way must not end in another store than it began in.
        if (HasBegun)
        {
            return $"this connection already uses the store '{Node.Store}'; select the store '{store}' in the first request of a new connection";
        }

        _node = Stores.Get(store);
        _reads = new(Node, clock ?? TimeProvider.System);
        Watches.Store = Node as IServedStore;
        return null;
    }

    /// <summary>The first change that matches, on or after a revision.</summary>
    public async Task<DoozerEvent> WaitAsync(string glob, Revision from)
    {
        while (true)
        {
            Ended.ThrowIfCancellationRequested();
            var reply = Node.Current.Revision.Value - from.Value > FarBack
                ? await LookBackAsync(glob, from)
                : await Node.WatchAsync(new WatchRequest(glob, from, Options.MaxWait, 1), Ended);
            if (reply.Status.Error != DoozerErrorCode.None)
            {
                throw DoozerException.From(reply.Status.Error, reply.Status.Detail);
            }

            if (reply.Events.Length > 0)
            {
                return reply.Events[0];
            }

            from = reply.Next > from ? reply.Next : from;
        }
    }

    /// <summary>Looks through the history without waiting for the future. One at a time, as with walks: thousands may have been asked for.</summary>
    private async Task<WatchReply> LookBackAsync(string glob, Revision from)
    {
        await _walking.WaitAsync(Ended);
        try
        {
            return await Node.WatchAsync(new WatchRequest(glob, from, TimeSpan.Zero, 1), Ended);
        }
        finally
        {
            _walking.Release();
        }
    }

    /// <summary>The newest changes before a revision. One look through the history at a time, as with walks.</summary>
    public async Task<(IReadOnlyList<DoozerEvent> Changes, bool More)> ReadHistoryAsync(string glob, Revision before, int limit)
    {
        await Task.Yield();
        await _walking.WaitAsync(Aborted);
        try
        {
            return await ChangeLog.ReadAsync(Node, glob, before, limit, Aborted);
        }
        finally
        {
            _walking.Release();
        }
    }

    /// <summary>Gives up what waits for the future.</summary>
    public void End() => _ended.Cancel();

    /// <summary>Gives up everything but writes.</summary>
    public void Abort()
    {
        _ended.Cancel();
        _aborted.Cancel();
    }

    /// <summary>The same, in a while.</summary>
    public void AbortAfter(TimeSpan delay) => _aborted.CancelAfter(delay);

    /// <summary>The n-th file that matches; null when there are not so many. One walk at a time, so that each can go on from the last;
    /// the others wait without holding a thread.</summary>
    public async Task<DoozerEntry?> WalkAsync(StoreView view, Glob glob, int offset)
    {
        // Looking for the first match may take long. The reading loop, which has called this, must go on with other requests.
        await Task.Yield();
        await _walking.WaitAsync(Aborted);
        var before = _cursor.Steps;
        try
        {
            return await _cursor.FindAsync(view, glob, offset, Aborted);
        }
        finally
        {
            metrics.WalkSteps.Add(_cursor.Steps - before);
            _walking.Release();
        }
    }
}
