using System.Diagnostics.Metrics;
using System.Net;
using System.Runtime.InteropServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Viewer.Feeds;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>How the statuses of three nodes reach the readiness check, the metrics and the cluster feed of the first.</summary>
public sealed class ClusterHealthTests : IDisposable
{
    private readonly ThreeNodes _nodes = new();
    private readonly DoozerMetrics _metrics = new();

    public void Dispose() => _metrics.Dispose();

    [Theory]
    [InlineData("other disks full", HttpStatusCode.ServiceUnavailable,
        @"\[-\]writes failed: .* db2:8046 and db3:8046 are full.*Free space on db2:8046")]
    [InlineData("store full", HttpStatusCode.OK, @"\[!\]writes warns: .*store is full.*Delete files")]
    [InlineData("own disk full", HttpStatusCode.ServiceUnavailable,
        @"\[-\]disk failed: .*this node is full.*Free space on this node")]
    [InlineData("own disk failing", HttpStatusCode.ServiceUnavailable,
        @"\[-\]disk failed: .*this node is failing.*Check the disk.*a sync took 9 s")]
    [InlineData("broken", HttpStatusCode.ServiceUnavailable, @"\[-\]silo failed: .*broken \(two leaders\).*Restart this node")]
    [InlineData("joining", HttpStatusCode.ServiceUnavailable, @"\[-\]joined failed: this node .*not copied")]
    public async Task Readiness_ByProblem_ReportsItsDescriptionAndRemedy(string problem, HttpStatusCode status, string pattern)
    {
        _nodes.Report(problem);
        using var node = new ViewerNode();
        await using var services = new ServiceCollection().AddSingleton<IStoreNodes>(_nodes.Store)
            .AddSingleton<IStoreInspectors>(_nodes).AddSingleton(_metrics).AddOptions().BuildServiceProvider();
        node.Serve(services);
        await using var host = await ViewerHost.StartAsync(
            node, new() { Address = new(IPAddress.Loopback, 0) }, time: new FakeTimeProvider());
        using var client = new HttpClient { BaseAddress = host.Address };
        await _nodes.Health.PollAsync();

        using var response = await client.GetAsync(new Uri("/readyz?verbose", UriKind.Relative));

        Assert.Equal(status, response.StatusCode);
        Assert.Matches(pattern, await response.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("joining", "joining: has not copied the data yet", true)]
    [InlineData("nothing", "healthy", false)]
    [InlineData("slightly behind", "behind by 2 revisions", false)]
    [InlineData("far behind", "behind by 500 revisions", true)]
    public async Task ClusterFeed_ByProblemOfThisNode_HasTheStateOfTheCli(
        string problem, string stateText, bool needsAttention)
    {
        _nodes.Report(problem);
        using var node = new ViewerNode();
        await using var services = new ServiceCollection().AddSingleton<IStoreNodes>(_nodes.Store)
            .AddSingleton<IStoreInspectors>(_nodes).AddSingleton(_metrics).AddOptions().BuildServiceProvider();
        node.Serve(services);

        var frame = await new ClusterFeed(node, new FakeTimeProvider()).ReadAsync(node.State.Serving!);

        var self = frame.Nodes.Single(each => each.Self);
        Assert.Equal((stateText, needsAttention), (self.StateText, self.NeedsAttention));
        Assert.Equal(["leader", "voter", "voter"], frame.Nodes.Select(each => each.ClusterRole));
    }

    [Fact]
    public async Task WritableMetric_OtherDisksAreFull_FallsToZeroWithoutAWebUi()
    {
        _nodes.Report("other disks full");
        _metrics.AreWritesUnavailable = _ => _nodes.Health.PollWritesUnavailable();
        _metrics.ObserveStores(() => [_nodes.Store.Status]);
        long writable = -1;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == _metrics.Meter && instrument.Name == "doozer.writable")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => writable = value);
        listener.Start();

        listener.RecordObservableInstruments();
        await _nodes.Asked.Task.WaitAsync(TestTimes.Hang);
        await _nodes.Health.ObserveAsync();
        listener.RecordObservableInstruments();

        Assert.Equal(0, writable);
    }

    [Fact]
    public async Task Observation_FileIsReplacedAfterward_DoesNotRetainItsValue()
    {
        _nodes.Report("nothing");
        _nodes.Store.Set("/file", "old");
        var value = await Task.Run(() => MemoryMarshal.TryGetArray(_nodes.Store.Current.Get("/file").Value, out var bytes)
            ? new WeakReference(bytes.Array)
            : throw new InvalidOperationException("the value is not in an array"));
        await _nodes.Health.ObserveAsync();

        for (var i = 0; i < 2 * ThreeNodes.History; i++)
        {
            _nodes.Store.Set("/file", "new");
        }

        Assert.True(SpinWait.SpinUntil(IsFreed, TestTimes.Hang));
        GC.KeepAlive(_nodes);

        bool IsFreed()
        {
            GC.Collect();
            return !value.IsAlive;
        }
    }

    private sealed class ThreeNodes : IStoreInspector, IStoreInspectors
    {
        public const int History = 10;
        private readonly Dictionary<NodeId, NodeStatus> _statuses = [];

        public SingleNodeStore Store { get; } = new(History);

        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public NodeId Self => Store.Self;

        public IReadOnlyList<NodeId> Nodes => [Self, NodeId.Parse("NODE2"), NodeId.Parse("NODE3")];

        public ClusterHealthMonitor Health => field ??= new(Store, this, new ExtendedTimeouts(), NullLogger.Instance);

        public void Report(string problem)
        {
            var template = Store.Status with { Leader = Self, Voters = Nodes, MaxBytes = problem == "store full" ? 1 : 0 };
            foreach (var (index, node) in Nodes.Index())
            {
                var status = template with { Node = node, Address = $"db{index + 1}:8046" };
                _statuses[node] = (problem, node == Self) switch
                {
                    ("other disks full", false) or ("own disk full", true) => status with { IsDiskFull = true },
                    ("own disk failing", true) => status with { DiskProblem = "a sync took 9 s" },
                    ("broken", true) => status with { Broken = "two leaders" },
                    ("joining", true) => status with { HasJoined = false },
                    ("slightly behind", false) => status with { Applied = new(102), Revision = new(status.Revision.Value + 2) },
                    ("far behind", false) => status with { Applied = new(600), Revision = new(status.Revision.Value + 500) },
                    _ => status,
                };
            }

            Store.Status = _statuses[Self];
        }

        public IStoreInspector Inspect(string store) => this;

        public bool IsActive(NodeId node) => true;

        public Task<NodeStatus> GetStatusAsync(NodeId node, CancellationToken cancellationToken)
        {
            Asked.TrySetResult();
            return Task.FromResult(_statuses[node]);
        }

        public Task<ProtocolPage> GetProtocolAsync(NodeId node, long after, int limit, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task PingAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
