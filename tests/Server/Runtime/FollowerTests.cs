using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Reflection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Tests a follower whose disk, leader or link fails.</summary>
public sealed class FollowerTests : IAsyncLifetime
{
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId Leader = NodeId.Parse("LEADER");
    private static readonly byte[] Write = CommandCodec.Encode(new(null, WriteKind.Set, "/a", default, Revision.Clobber));
    private readonly StateMachine _empty = new(new());
    private readonly FailingJournal _journal;
    private readonly OpenStore _store;

    public FollowerTests()
    {
        _journal = new(_empty);
        _store = LoneNode.Load("default", LoneNode.CreateServices(Self, _journal, new FakeTimeProvider()), new());
    }

    public async Task InitializeAsync()
    {
        await new ReplicaActivation(_store.Host).Opened;
        await _store.Host.ReceiveAsync(Leader, new Heartbeat(new(1, Leader), Slot.Zero, new(1), _empty.ChainHash, 0));
        await Wait.UntilAsync(() => _store.Host.Leader.Node == Leader, "the node follows the leader");
    }

    public async Task DisposeAsync() => await _store.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task PromiseOrVote_ItsWriteFails_IsNotSentAndStopsTheReplica(bool isPromise)
    {
        PeerRequest request = isPromise
            ? new Prepare(new(2, Leader), new(1))
            : new Accept(new(new(1), new(1, Leader), BatchCodec.Encode([Write])), Slot.Zero);
        _journal.Error = new("the disk has failed");

        await Assert.ThrowsAsync<JournalException>(() => _store.Host.ReceiveAsync(Leader, request).WaitAsync(TestTimes.Hang));

        Assert.NotNull(_store.Host.Failure);
    }

    /// <summary>The repetition writes nothing, but its answer vouches for the first write.</summary>
    [Fact]
    public async Task Accept_RepeatedBeforeItIsDurable_IsAnsweredOnlyAfterTheSync()
    {
        var accept = new Accept(new(new(1), new(1, Leader), BatchCodec.Encode([Write])), Slot.Zero);
        _journal.IsSyncing = true;
        var first = _store.Host.ReceiveAsync(Leader, accept);
        await Wait.UntilAsync(() => _journal.Waiting.Count == 1, "the vote waits for the disk");

        var second = _store.Host.ReceiveAsync(Leader, accept);

        await Wait.UntilAsync(() => _journal.Waiting.Count == 2 || second.IsCompleted, "the node handles the repetition");
        var wasAnswered = second.IsCompleted;
        _journal.FinishSync();
        Assert.False(wasAnswered);
        Assert.All(await Task.WhenAll(first, second).WaitAsync(TestTimes.Hang), reply => Assert.IsType<Accepted>(reply));
    }

    [Fact]
    public async Task ForwardedWrite_LostAndThenRejected_HasAnUnknownOutcome()
    {
        var leader = new ScriptedLeader(new([null, CommandStatus.NotProposed, CommandStatus.Unreadable]));
        var forwarder = new WriteForwarder(_store.Host, _store.Services with { Peers = leader, Time = TimeProvider.System });

        var reply = await forwarder.WriteAsync(Write, id: null, CancellationToken.None).WaitAsync(TestTimes.Hang);

        Assert.Equal(DoozerErrorCode.OutcomeUnknown, reply.Error);
    }

    [Fact]
    public async Task ForwardedWrite_RefusedByANewStore_IsRetriedWithoutTheOverloadDelay()
    {
        var time = new RecordingClock();
        var leader = new ScriptedLeader(new([CommandStatus.NotProposed, CommandStatus.Applied]));
        var forwarder = new WriteForwarder(_store.Host, _store.Services with { Peers = leader, Time = time });

        var reply = await forwarder.WriteAsync(Write, id: null, CancellationToken.None).WaitAsync(TestTimes.Hang);

        Assert.Equal(DoozerErrorCode.None, reply.Error);
        Assert.InRange(time.Delays.Max().TotalMilliseconds, 1, 100);
    }

    [Fact]
    public async Task ForwardedWrite_RetriedWhileNewWritesAwaitTheirCommit_IsAnsweredWithoutThem()
    {
        var time = new FakeTimeProvider();
        var leader = new SlowLeader(applied: Write);
        var options = new DoozerOptions { RequestTimeout = TimeSpan.FromDays(1) };
        var forwarder = new WriteForwarder(_store.Host, _store.Services with { Peers = leader, Time = time, Options = options });
        var client = Guid.NewGuid();
        var sequence = 0;

        var retried = SendAsync(Write);
        await Wait.UntilAsync(IsAnsweredUnderLoad, "the retry is answered");

        Assert.Equal(DoozerErrorCode.None, (await retried).Error);

        Task<WriteReply> SendAsync(byte[] command) =>
            forwarder.WriteAsync(command, new RequestId(client, ++sequence, 0), CancellationToken.None);

        bool IsAnsweredUnderLoad()
        {
            for (var write = 0; write < 10; write++)
            {
                _ = SendAsync([]);
            }

            time.Advance(RequestBatcher<PendingWrite>.MaxWait);
            return retried.IsCompleted;
        }
    }

    [Fact]
    public async Task Link_OnlyTheRegisterIsUnresponsive_IsCutUntilItAnswers()
    {
        var time = new FakeTimeProvider();
        var services = _store.Services with { Time = time };
        var stores = new OpenStores(services.Identity, Options.Create(services.Options));
        stores.Add(_store);
        var isUnresponsive = true;
        var hooks = new HostHooks(() => [], () => []) { IsUnresponsive = node => node == Leader && isUnresponsive };

        // The link to the leader needs no probe, and therefore no grain.
        using var monitor = new LinkMonitor(stores, services, new(CreateMembership()), grains: null!, hooks);
        monitor.Start();

        await Wait.UntilAsync(IsCutAfterARound, "the link is cut");
        isUnresponsive = false;
        await Wait.UntilAsync(() => !IsCutAfterARound(), "the link has healed");

        bool IsCutAfterARound()
        {
            time.Advance(TimeSpan.FromSeconds(2));
            return services.Links.ListUnreachable().Contains(Leader.Value);
        }
    }

    private static IClusterMembershipService CreateMembership()
    {
        ClusterMember[] silos = [new(SiloAddress.New(IPAddress.Loopback, 1, 1), SiloStatus.Active, Leader.Value)];
        var membership = DispatchProxy.Create<IClusterMembershipService, ConfirmedNodesTests.Constant>();
        ((ConfirmedNodesTests.Constant)(object)membership).Value =
            new ClusterMembershipSnapshot(silos.ToImmutableDictionary(silo => silo.SiloAddress), default);
        return membership;
    }

    private sealed class RecordingClock : TimeProvider
    {
        public ConcurrentQueue<TimeSpan> Delays { get; } = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Delays.Enqueue(dueTime);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }

    private sealed class FailingJournal(StateMachine first) : InlineJournal(first, Self, Leader)
    {
        public JournalException? Error { get; set; }

        public bool IsSyncing { get; set; }

        public ConcurrentQueue<Action<JournalException?>> Waiting { get; } = [];

        public void FinishSync()
        {
            IsSyncing = false;
            while (Waiting.TryDequeue(out var completed))
            {
                completed(Error);
            }
        }

        public override void Append(string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed)
        {
            base.Append(store, writes, null);
            if (completed is not null)
            {
                Waiting.Enqueue(completed);
            }

            if (!IsSyncing)
            {
                FinishSync();
            }
        }
    }

    /// <summary>Answers each proposal with the next status. Null stands for a lost call.</summary>
    private sealed class ScriptedLeader(Queue<CommandStatus?> replies) : FakeLeader
    {
        protected override Task<ProposeReply> AnswerAsync(ProposeRequest request) => replies.Dequeue() is { } status
            ? Task.FromResult(new ProposeReply([new(status, default, default, default)]))
            : LoseAsync();
    }

    /// <summary>Has applied one command, whose first reply is lost, and never completes the commit of another.</summary>
    private sealed class SlowLeader(byte[] applied) : FakeLeader
    {
        private int _calls;

        protected override Task<ProposeReply> AnswerAsync(ProposeRequest request)
        {
            if (Interlocked.Increment(ref _calls) == 1)
            {
                return LoseAsync();
            }

            if (Array.Exists(request.Commands, command => command != applied))
            {
                return new TaskCompletionSource<ProposeReply>().Task;
            }

            var result = new CommandResult(CommandStatus.Applied, default, default, default);
            return Task.FromResult(new ProposeReply([.. request.Commands.Select(_ => result)]));
        }
    }

    private abstract class FakeLeader : IPeers, IPeer
    {
        public IPeer Find(string store, NodeId node) => this;

        public IReadOnlyList<NodeId> ActiveNodes() => [Leader];

        public Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request) => AnswerAsync(request);

        public Task<SnapshotChunk> FetchSnapshotAsync(Envelope envelope, int chunk) => throw new NotSupportedException();

        public Task<NodeStatus> GetStatusAsync(Envelope envelope) => throw new NotSupportedException();

        public Task<ProtocolPage> GetProtocolAsync(Envelope envelope, long after, int limit) => throw new NotSupportedException();

        public Task<Message> SendAsync(Envelope envelope, Message request) => throw new NotSupportedException();

        public Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts) => throw new NotSupportedException();

        public Task<int[]?> RequestLeasesAsync(Envelope envelope, LeaseRequest request) => throw new NotSupportedException();

        protected static Task<ProposeReply> LoseAsync() =>
            Task.FromException<ProposeReply>(new SiloUnavailableException("the connection has closed"));

        protected abstract Task<ProposeReply> AnswerAsync(ProposeRequest request);
    }
}
