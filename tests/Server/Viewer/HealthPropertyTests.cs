using System.Diagnostics.Metrics;
using System.Net;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>What the readiness check and the metrics of a healthy node report about the rest of its cluster.</summary>
public sealed class HealthPropertyTests
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private readonly FakeTimeProvider _time = new();

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task ReadinessAndMetric_AnyCombinationOfNodeStates_PassOnlyIfAWriteWouldSucceed()
    {
        using var node = new ViewerNode();
        await using var host = await ViewerHost.StartAsync(
            node, new() { Address = new(IPAddress.Loopback, 0) }, time: new FakeTimeProvider());
        using var client = new HttpClient { BaseAddress = host.Address };

        await Gen.Select(ClusterCondition.Any, Gen.Bool).Seeded().SampleAsync(CheckAsync, iter: 300, threads: 1);

        async Task CheckAsync(ClusterCondition cluster, bool prefersVoter)
        {
            var self = prefersVoter ? cluster.Nodes.ToList().IndexOf(NodeCondition.Healthy) : cluster.Voters;
            var observer = new Observer(self, _time);
            using var metrics = new DoozerMetrics();
            await using var services = new ServiceCollection().AddSingleton<IStoreNodes>(observer.Store)
                .AddSingleton<IStoreInspectors>(observer).AddSingleton(metrics).AddOptions().BuildServiceProvider();
            node.Serve(services);

            // The node has seen a healthy cluster, so it must notice the change itself.
            await PollAsync(observer, new([.. cluster.Nodes.Select(_ => NodeCondition.Healthy)]));
            await PollAsync(observer, cluster);

            using var response = await client.GetAsync(new Uri("/readyz?verbose", UriKind.Relative));
            var isReady = response.IsSuccessStatusCode;
            var isWritable = ReadWritable(metrics, observer) == 1;
            var checks = await response.Content.ReadAsStringAsync();
            Assert.True(isReady == cluster.Coordinates || (cluster.IsAmbiguous && !isReady), checks);
            Assert.True(isWritable == cluster.Writes || (cluster.IsAmbiguous && !isWritable), $"{isWritable}: {checks}");
        }
    }

    private static long ReadWritable(DoozerMetrics metrics, Observer observer)
    {
        metrics.AreWritesUnavailable = _ => observer.Health.PollWritesUnavailable();
        metrics.ObserveStores(() => [observer.Store.Status]);
        var values = new List<long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == metrics.Meter && instrument.Name == "doozer.writable")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => values.Add(value));
        listener.Start();
        listener.RecordObservableInstruments();
        return Assert.Single(values);
    }

    private async Task PollAsync(Observer observer, ClusterCondition cluster)
    {
        observer.Enter(cluster);
        for (var poll = 0; poll < 2; poll++)
        {
            _time.Advance(PollInterval);
            await observer.Health.PollAsync();
        }
    }

    private sealed class Observer(int self, TimeProvider time) : IStoreInspector, IStoreInspectors
    {
        private ClusterCondition _cluster = new([]);
        private List<NodeId> _nodes = [];
        private Slot _decided;

        public SingleNodeStore Store { get; } = new();

        public NodeId Self => Store.Self;

        public IReadOnlyList<NodeId> Nodes => _nodes;

        public ClusterHealthMonitor Health => field ??= new(Store, this, time, NullLogger.Instance);

        public void Enter(ClusterCondition cluster)
        {
            _cluster = cluster;
            _nodes = [.. cluster.Nodes.Select((_, index) => index == self ? Self : NodeId.Parse($"NODE{(char)('A' + index)}"))];
            _decided = _decided.Next;
            Store.Status = StatusOf(self);
            Store.OnRead = (_, _) => cluster.Reads ? Task.CompletedTask : throw new DoozerUnavailableException("no quorum");
        }

        public IStoreInspector Inspect(string store) => this;

        public bool IsActive(NodeId node) =>
            _cluster.Nodes[_nodes.IndexOf(node)] is not (NodeCondition.Down or NodeCondition.Hidden);

        public Task<NodeStatus> GetStatusAsync(NodeId node, CancellationToken cancellationToken) => IsActive(node)
            ? Task.FromResult(StatusOf(_nodes.IndexOf(node)))
            : throw new DoozerUnavailableException("it does not answer");

        public Task<ProtocolPage> GetProtocolAsync(NodeId node, long after, int limit, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task PingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        private NodeStatus StatusOf(int index)
        {
            var node = _cluster.Nodes[index];
            var isVoter = index < _cluster.Voters;
            return Store.Status with
            {
                Node = _nodes[index],
                Address = $"db{index}:8046",
                Leader = _cluster.Leader is { } leader ? _nodes[leader] : NodeId.None,
                Voters = _nodes[.._cluster.Voters],
                IsVoter = isVoter,
                Applied = _decided,
                Decided = _decided,

                // A node with a bad disk tries to publish that, so a proposal stalls even without clients.
                Accepted = isVoter && !_cluster.Coordinates ? _decided.Next : _decided,
                MemoryBytes = node == NodeCondition.LowMemory ? 64 << 20 : 0,
                MaxMemoryBytes = 64 << 20,
                IsDiskFull = node == NodeCondition.DiskFull,
                IsDiskDamaged = node == NodeCondition.DiskDamaged,
                IsDiskHung = node == NodeCondition.DiskHung,
                DiskProblem =
                    node is NodeCondition.SlowDisk or NodeCondition.DiskDamaged or NodeCondition.DiskHung ? $"{node}" : null,
                Broken = node == NodeCondition.Broken ? "two leaders" : null,
            };
        }
    }
}
