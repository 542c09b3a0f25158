using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Tests.Replication;

public sealed class ReplicaRunnerTests : IAsyncLifetime
{
    private static readonly NodeId Other = NodeId.Parse("OTHER");
    private static readonly byte[] Command = CommandCodec.Encode(new(null, WriteKind.Set, "/a", default, Revision.Clobber));
    private readonly NodeIdentity _identity = NodeIdentity.Open(new DoozerOptions { InMemory = true });
    private readonly MemoryJournal _journal = new();
    private readonly StepRecorder _steps = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _journal.DisposeAsync();
        _identity.Dispose();
    }

    [Fact]
    public async Task AcceptAsync_SeveralProposals_ShareOneStepAndAreAnsweredInOrder()
    {
        await using var host = Start(_identity.Self, Other);
        Slot[] slots = [new(1), new(2), new(3)];
        var batch = BatchCodec.Encode([Command]);
        var accepts = Array.ConvertAll(slots, slot => new Accept(new(slot, new(1, Other), batch), Slot.Zero));

        var replies = await host.AcceptAsync(Other, accepts);

        Assert.Equal(slots, replies.Select(reply => Assert.IsType<Accepted>(reply).Slot));
        Assert.Single(_steps.Threads);
    }

    [Fact]
    public async Task ProposeAsync_OwnVoteBecomesDurable_DoesNotStepOnTheJournalThread()
    {
        await using var host = await StartLeaderAsync();

        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(CommandStatus.Applied, Assert.Single((await host.ProposeAsync(new([Command]))).Results).Status);
        }

        Assert.NotEmpty(_steps.Threads);
        Assert.DoesNotContain("doozer-journal", _steps.Threads);
    }

    /// <summary>A reader's majority may share only the leader with the majority that decided a write.</summary>
    [Fact]
    public async Task HighestAcceptedQuery_AfterAnAcknowledgedWrite_CoversItsSlotOnTheLeader()
    {
        await using var host = await StartLeaderAsync();
        var written = Assert.Single((await host.ProposeAsync(new([Command])).WaitAsync(TestTimes.Hang)).Results);

        var reply = await host.ReceiveAsync(Other, new HighestAcceptedQuery(1)).WaitAsync(TestTimes.Hang);

        Assert.Equal(CommandStatus.Applied, written.Status);
        Assert.InRange(Assert.IsType<HighestAccepted>(reply).Slot.Value, written.Slot.Value, long.MaxValue);
    }

    private async Task<ReplicaHost> StartLeaderAsync()
    {
        var host = Start(_identity.Self);
        host.RequiredRunner.StartClock();
        await Wait.UntilAsync(() => !host.Leader.Node.IsNone, "the node leads");
        return host;
    }

    private ReplicaHost Start(params NodeId[] voters)
    {
        var services = LoneNode.CreateServices(_identity.Self, _journal, _steps);
        var state = new StateMachine(new StateMachineOptions()).CaptureAt(Slot.Zero);
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(state, [new(new(1), new VotingConfiguration(voters))]));
        var host = new ReplicaHost("default", services, new ReplicaOptions(), PersistedState.Empty, snapshot);
        _ = new ReplicaActivation(host);
        return host;
    }

    /// <summary>Records the thread of each step, which reads the wall clock once.</summary>
    private sealed class StepRecorder : TimeProvider
    {
        public ConcurrentQueue<string?> Threads { get; } = [];

        public override DateTimeOffset GetUtcNow()
        {
            Threads.Enqueue(Thread.CurrentThread.Name);
            return base.GetUtcNow();
        }
    }
}
