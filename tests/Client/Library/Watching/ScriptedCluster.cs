using System.Collections.Concurrent;
using Orleans.Doozer.Grains;
using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>
/// A transport that answers reads and probes at once, and leaves the calls of watches to the test. Backoffs take no time.
/// </summary>
internal sealed class ScriptedCluster : IStoreTransport, IStoreChannel, IPinnedRoutes
{
    private bool _isDown;

    public ScriptedCluster()
    {
        Connection = new() { Retry = RetrySchedule.Default with { Random = new NoJitter(), DelayAsync = BackOffAsync } };
        Retries = new(Options, Connection, Time);
        var starts = new WatchStartResolver(Task.CompletedTask, () => Task.FromResult(Status));
        var caller = new StoreCaller(this, Options, Connection, Retries, starts, new(Time), Time);
        Channels = caller.Channels;
        Picker = new(this, caller, Retries);
    }

    public VirtualTime Time { get; } = new();

    public DoozerClientOptions Options { get; } = new() { PageSize = 3 };

    public ClusterConnection Connection { get; }

    public RetryPolicy Retries { get; }

    public ChannelPool Channels { get; }

    public NodePicker Picker { get; }

    public string? Id { get; set; } = "first";

    public long Revision { get; set; } = 9;

    /// <summary>The nodes. Store channels lead to the first one.</summary>
    public string[] Nodes { get; set; } = ["A", "B"];

    /// <summary>Answers the probe of a node.</summary>
    public Func<string, Task> OnProbe { get; set; } = _ => Task.CompletedTask;

    public Func<WalkRequest, DoozerEntry[]> OnWalk { get; set; } = _ => [];

    /// <summary>Whether a store channel also serves watches. Its node then appears as "direct A".</summary>
    public bool HasDirectWatches { get; set; }

    public CallQueue<WatchStreamChange, WatchStreamChanged> Updates { get; } = new();

    public CallQueue<WatchStreamRequest, WatchStreamReply> Follows { get; } = new();

    public CallQueue<WatchRequest, WatchReply> Polls { get; } = new();

    public ConcurrentQueue<int> BackoffsMs { get; } = new();

    /// <summary>The reads of the position that wait for a revision.</summary>
    public ConcurrentQueue<DoozerRead> AwaitedRevisions { get; } = new();

    IPinnedRoutes? IStoreTransport.PinnedRoutes => HasDirectWatches ? this : null;

    int IPinnedRoutes.SpareKeys => 0;

    private ReadStatus Status => _isDown ? Failure(DoozerErrorCode.Unavailable) : At(Revision) with { Cluster = Id };

    IStoreChannel IStoreTransport.this[int index] => this;

    /// <summary>Makes the store unavailable until the next read has reached its deadline.</summary>
    public void StartOutage() => _isDown = true;

    /// <summary>Returns whether <see cref="Channels"/> has recorded a failed watch at a node.</summary>
    public bool HasFailedAWatch(string node) => Channels.HealthOf(node).WatchFailedAt != 0;

    public DoozerClient CreateClient() => new(_ => this, Options, Connection, Time, null, null);

    public WatchNode CreateNode(int silenceMs = 600) => new("A", () => GetWatchChannel("A"), Channels, Retries, Ms(silenceMs));

    /// <summary>Checks the next update of a stream, and returns it unanswered.</summary>
    public async Task<PendingCall<WatchStreamChange, WatchStreamChanged>> ExpectUpdateAsync(string expected)
    {
        var update = await Updates.TakeAsync();
        Assert.Equal(expected, Describe(update.Request));
        return update;
    }

    public async Task AcceptUpdateAsync(string expected) => (await ExpectUpdateAsync(expected)).Reply(Accepted);

    public IWatchChannel GetWatchChannel(string node) => new NodeChannel(this, node);

    IWatchChannel IPinnedRoutes.FindDirectWatches(string node) => GetWatchChannel($"direct {node}");

    IStoreChannel IPinnedRoutes.OpenSpare(int key) => this;

    IStoreChannel IPinnedRoutes.OpenRelay(string node) => this;

    public Task<RouteReply> Route() => Task.FromResult(new RouteReply(Nodes[0], Nodes, Status));

    public Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken)
    {
        if (read.Consistency == ReadConsistency.AtLeast)
        {
            AwaitedRevisions.Enqueue(read);
        }

        return Task.FromResult(Status);
    }

    public Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken) =>
        Task.FromResult(new WalkReply(Status, OnWalk(request), false));

    public Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<WriteReply[]> WriteAll(WriteRequest[] requests) => throw new NotSupportedException();

    public Task<LeaseReply> Leases(LeaseRequest request) => throw new NotSupportedException();

    public Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<GetReply?[]> GetAll(PathRequest[] requests) => throw new NotSupportedException();

    public Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<ListReply> List(PathRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    private Task BackOffAsync(TimeSpan pause, CancellationToken cancellationToken)
    {
        BackoffsMs.Enqueue((int)pause.TotalMilliseconds);
        Assert.True(BackoffsMs.Count < 100, "the client retries endlessly");
        if (_isDown)
        {
            _isDown = false;
            Time.Advance(Options.RequestTimeout);
        }

        return Task.CompletedTask;
    }

    private sealed class NoJitter() : Random(1)
    {
        public override double NextDouble() => 1;
    }

    private sealed class NodeChannel(ScriptedCluster cluster, string node) : IWatchChannel
    {
        public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) =>
            cluster.Polls.Add(new(node, request));

        public Task<WatchStreamChanged> Change(WatchStreamChange change) => cluster.Updates.Add(new(node, change));

        public Task<WatchStreamReply> FollowWithCredit(WatchStreamRequest request, Action<WatchStreamReply> onPushed) =>
            cluster.Follows.Add(new(node, request, onPushed));

        public async Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken)
        {
            await cluster.OnProbe(node).ConfigureAwait(false);
            return new(Failure(DoozerErrorCode.Unavailable), [], default, 0);
        }
    }
}
