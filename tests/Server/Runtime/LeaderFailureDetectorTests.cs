using System.IO.Pipelines;
using System.Reflection;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Configuration;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Tests a follower whose connection to a silo has closed.</summary>
public sealed class LeaderFailureDetectorTests : IDisposable
{
    private static readonly NodeId Leader = NodeId.Parse("LEADER");
    private readonly NodeIdentity _identity = NodeIdentity.Open(new DoozerOptions { InMemory = true });
    private readonly DoozerMetrics _metrics = new();

    public void Dispose()
    {
        _identity.Dispose();
        _metrics.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Connection_Closed_SuspectsTheLeaderOnlyIfItIsUnreachable(bool isReached)
    {
        await using var journal = new MemoryJournal();
        var machine = new StateMachine(new StateMachineOptions());
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, Leader]));
        var services = new ReplicaServices(
            _identity, new Peers(isReached), journal, new(), new FakeTimeProvider(), NullLogger.Instance, _metrics,
            error => Assert.Fail(error.ToString()))
        { NewSeed = () => 1 };
        await using var host = new ReplicaHost(
            "default", services, new ReplicaOptions(), PersistedState.Empty, SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(Slot.Zero), [voters])));
        _ = new ReplicaActivation(host);
        await host.ReceiveAsync(Leader, new Heartbeat(new(1, Leader), Slot.Zero, new(1), machine.ChainHash, 0));
        await FollowsAsync();
        var connections = new SiloConnections(TimeProvider.System, NullLogger<SiloConnections>.Instance);
        connections.Closed += new LeaderFailureDetector(host, services).Probe;

        await CloseAsync(connections);

        var asks = new TaskCompletionSource<bool>();
        host.Post(new ActionInput((replica, nowMs, effects) =>
        {
            replica.Tick(nowMs + 50, effects);
            asks.SetResult(effects.Messages.Exists(outgoing => outgoing.Message is PreVote));
        }));
        Assert.Equal(!isReached, await asks.Task);
        Assert.Equal(Leader, host.Leader.Node);

        async Task FollowsAsync()
        {
            while (host.Leader is var now && now.Node != Leader)
            {
                await Task.Delay(Timeout.Infinite, now.Changed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Closes a connection that this silo accepted.</summary>
    private static async Task CloseAsync(SiloConnections connections)
    {
        var options = new SiloConnectionOptions();
        connections.Watch(options);
        var builder = new ConnectionBuilder(DispatchProxy.Create<IServiceProvider, ReplicaHostTests.Slow>());
        ((SiloConnectionOptions.ISiloConnectionBuilderOptions)options).ConfigureSiloInboundBuilder(builder);
        builder.Run(_ => Task.CompletedTask);
        using var closed = new CancellationTokenSource();
        var pipe = new Pipe();
        var transport = new Transport(pipe.Reader, pipe.Writer);
        await builder.Build()(new DefaultConnectionContext { ConnectionClosed = closed.Token, Transport = transport });
        await closed.CancelAsync();
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Peers(bool isReached) : IPeers, IPeer
    {
        public IPeer Find(string store, NodeId node) => this;

        public IReadOnlyList<NodeId> ActiveNodes() => [Leader];

        public Task<SnapshotChunk> FetchSnapshotAsync(Envelope envelope, int chunk) =>
            throw new NotSupportedException();

        public Task<NodeStatus> GetStatusAsync(Envelope envelope) =>
            throw new NotSupportedException();

        public Task<ProtocolPage> GetProtocolAsync(Envelope envelope, long after, int limit) =>
            throw new NotSupportedException();

        public Task<Message> SendAsync(Envelope envelope, Message request) => isReached
            ? Task.FromResult<Message>(new HighestAccepted(0, Slot.Zero))
            : Task.FromException<Message>(new SiloUnavailableException("it has ended"));

        public Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts) => throw new NotSupportedException();

        public Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request) => throw new NotSupportedException();

        public Task<int[]?> RequestLeasesAsync(Envelope envelope, LeaseRequest request) => throw new NotSupportedException();
    }
}
