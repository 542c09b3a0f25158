using System.Diagnostics.CodeAnalysis;
using System.Net;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>The state that a connection's requests share: the store, permissions, cursors and cancellation tokens.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A write may outlive the connection; these hold nothing but memory.")]
internal sealed class Session(
    IStoreNode? node, DoozerGatewayOptions options, GatewayMetrics metrics, GatewayGuards guards, EndPoint? client,
    TimeProvider? clock = null)
{
    private const int LongScanRevisions = 1000;
    private readonly CancellationTokenSource _inputClosed = new();
    private readonly CancellationTokenSource _aborted = new();
    private readonly SemaphoreSlim _scanLock = new(1);
    private readonly WalkCursor _cursor = new();
    private IStoreNode? _node = node;
    private string _store = node?.Store ?? options.Store;
    private ReadRequests? _reads = node is null ? null : new(node, clock ?? TimeProvider.System);

    /// <summary>Gets the startup state of the node. It is required for a session without a store.</summary>
    public NodeStartup? Startup { get; init; }

    /// <summary>Gets the store.</summary>
    /// <exception cref="DoozerUnavailableException">The node had no store when the connection opened.</exception>
    public IStoreNode Node => _node ?? throw Startup!.CreateUnavailableException();

    /// <summary>Gets the store's read handler, the same implementation that serves Orleans clients.</summary>
    /// <exception cref="DoozerUnavailableException">The node had no store when the connection opened.</exception>
    public ReadRequests Reads => _reads ?? throw Startup!.CreateUnavailableException();

    /// <summary>Gets the name of the store, even if the node does not have it yet.</summary>
    public string Store => _store;

    /// <summary>Gets the names of the stores that the connection may select.</summary>
    public IEnumerable<string> ServedStores => Options.OtherStores.Prepend(Options.Store).Distinct(StringComparer.Ordinal);

    /// <summary>Gets the node's id, with or without a store.</summary>
    public NodeId Self => _node?.Self ?? Startup!.Status.Node;

    /// <summary>Gets the node's status, with or without a store.</summary>
    public NodeStatus Status => _node?.Status ?? Startup!.Status with { Store = Store };

    /// <summary>Gets whether the node has a store that has received the cluster's data.</summary>
    public bool HasJoined => _node is { HasJoined: true };

    /// <summary>Gets the connection's watch stream and its quota of waiting requests.</summary>
    public SessionWatches Watches { get; } = new(guards, client) { Store = node };

    /// <summary>Gets the stores on this node, or null if the session has only one.</summary>
    public IStoreNodes? Stores { get; init; }

    /// <summary>Gets or sets whether a request has used the store, after which the connection cannot switch stores.</summary>
    public bool IsStorePinned { get; set; }

    public DoozerGatewayOptions Options { get; } = options;

    /// <summary>Gets the state shared with all other connections.</summary>
    public GatewayGuards Guards { get; } = guards;

    /// <summary>Gets the callback that aborts the connection, with a reason, and sends no further responses.</summary>
    public Action<string>? Disconnect { get; init; }

    /// <summary>Gets the callback that closes the connection after all received requests have been answered.</summary>
    public Action? CloseGracefully { get; init; }

    /// <summary>Gets the client's address.</summary>
    public EndPoint? Client { get; } = client;

    /// <summary>Gets or sets the client's identity in the audit trail: its address, and its token's name if any.</summary>
    public string AuditIdentity { get; set; } = $"{(client as IPEndPoint)?.Address}";

    /// <summary>Gets the secrets or the access token that the client has presented.</summary>
    public Credentials Credentials { get; } = new(options.ReadWriteSecret, options.ReadOnlySecret);

    /// <summary>Gets the client's permissions.</summary>
    public Principal Principal => Credentials.Principal;

    /// <summary>Gets the largest frame that the client may send. A client without write permission needs no large frames and
    /// could use them to tie up the node's memory.</summary>
    public int FrameBytesMax =>
        Principal.CanWrite ? Options.MaxFrameBytes : Math.Min(Options.MaxFrameBytes, DoozerGatewayOptions.FrameOverheadBytes);

    /// <summary>Gets or sets the gate that checks each request until a majority confirms the access token, or null.</summary>
    public TokenGate? UnconfirmedToken { get; set; }

    /// <summary>Gets or sets the connection limit error that the client receives as its first response, or null.</summary>
    public string? ConnectionLimitError { get; set; }

    /// <summary>Gets the position of the client's snapshot download.</summary>
    public SnapshotCursor Snapshot { get; } = new();

    /// <summary>Gets a token that is canceled when the client stops sending. It cancels waiting requests.</summary>
    public CancellationToken InputClosed => _inputClosed.Token;

    /// <summary>Gets a token that is canceled when responses can no longer be sent. It cancels reads. Writes continue, because a
    /// client may send one and disconnect.</summary>
    public CancellationToken Aborted => _aborted.Token;

    /// <summary>Switches the connection to another store on this node.</summary>
    /// <returns>The reason that the switch is not allowed, or null on success.</returns>
    /// <exception cref="DoozerException">This node has no such store.</exception>
    public string? SelectStore(string store)
    {
        var hasOneStore = _node is not null && Stores is null;
        if (hasOneStore || !ServedStores.Contains(store, StringComparer.Ordinal))
        {
            return $"this port serves the store '{string.Join("' and '", ServedStores)}' only; check the name of the store";
        }

        if (Principal.Token is not null || UnconfirmedToken is not null)
        {
            return $"access tokens are valid in the store '{Options.Store}' only; "
                + $"to use the store '{store}', give this program the cluster's secret";
        }

        // An in-flight request must finish in the store where it started.
        if (IsStorePinned)
        {
            return $"this connection already uses the store '{Store}'; "
                + $"select the store '{store}' in the first request of a new connection";
        }

        if (Stores is not null)
        {
            _node = Stores.Get(store);
            _reads = new(Node, clock ?? TimeProvider.System);
            Watches.Store = Node;
        }

        _store = store;
        return null;
    }

    /// <summary>Waits for the first matching change at or after a revision.</summary>
    public async Task<DoozerEvent> WaitAsync(string glob, Revision from)
    {
        while (true)
        {
            InputClosed.ThrowIfCancellationRequested();
            var reply = Node.Current.Revision.Value - from.Value > LongScanRevisions
                ? await ScanHistoryAsync(glob, from)
                : await Node.WatchAsync(new(Principal.Token), new WatchRequest(glob, from, Options.MaxWait, 1), InputClosed);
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

    /// <summary>Scans the history without waiting for future changes. Scans and walks run one at a time, because a client may
    /// have requested thousands.</summary>
    private async Task<WatchReply> ScanHistoryAsync(string glob, Revision from)
    {
        var memory = Node.WatchMemory.For(new(Principal.Token, IsCoordination: false));
        if (!memory.TryReserve(DirectoryTree.MemoryOf(glob)))
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded, DirectoryTree.DescribeFullMemory(Self, memory, Principal.Token));
        }

        try
        {
            await _scanLock.WaitAsync(InputClosed);
        }
        finally
        {
            memory.Release(DirectoryTree.MemoryOf(glob));
        }

        try
        {
            return await Node.WatchAsync(new WatchRequest(glob, from, TimeSpan.Zero, 1), InputClosed);
        }
        finally
        {
            _scanLock.Release();
        }
    }

    /// <summary>Reads the newest changes before a revision. Scans and walks run one at a time.</summary>
    public async Task<(IReadOnlyList<DoozerEvent> Changes, bool More)> ReadHistoryAsync(string glob, Revision before, int limit)
    {
        await Task.Yield();
        await _scanLock.WaitAsync(Aborted);
        try
        {
            return await ChangeLog.ReadAsync(Node, glob, before, limit, Aborted, includesCurrent: true);
        }
        finally
        {
            _scanLock.Release();
        }
    }

    /// <summary>Cancels the requests that wait for a future revision.</summary>
    public void CancelWaits() => _inputClosed.Cancel();

    /// <summary>Cancels all requests except writes.</summary>
    public void Abort()
    {
        _inputClosed.Cancel();
        _aborted.Cancel();
    }

    /// <summary>Cancels <see cref="Aborted"/> after a delay.</summary>
    public void AbortAfter(TimeSpan delay) => _aborted.CancelAfter(delay);

    /// <summary>Returns the matching file at an offset, or null if there are fewer. Walks run one at a time, so that each can
    /// resume from the previous one; the others wait without blocking a thread.</summary>
    public async Task<DoozerEntry?> WalkAsync(StoreView view, Glob glob, int offset)
    {
        // Finding the first match may be slow, and the caller is the reading loop, which must continue with other requests.
        await Task.Yield();
        await _scanLock.WaitAsync(Aborted);
        var before = _cursor.Steps;
        try
        {
            return await _cursor.FindAsync(view, glob, offset, Aborted);
        }
        finally
        {
            metrics.WalkSteps.Add(_cursor.Steps - before);
            _scanLock.Release();
        }
    }
}
