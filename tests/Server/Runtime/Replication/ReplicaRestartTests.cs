using System.Collections.Concurrent;
using System.Threading.Channels;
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

namespace Orleans.Doozer.Runtime.Tests.Replication;

/// <summary>Tests the hazards of passing a follower's replica from one activation to the next.</summary>
public sealed class ReplicaRestartTests : IAsyncLifetime, IResumeCheck
{
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId Other = NodeId.Parse("OTHER");
    private static readonly Ballot Ballot = new(1, Other);
    private readonly ControlledJournal _journal = new();
    private readonly HeldReplies _peer = new();
    private readonly ConcurrentQueue<Exception> _faults = [];
    private readonly OpenStore _store;
    private ReplicaActivation _activation;
    private Task<bool> _mayResume = Task.FromResult(true);

    public ReplicaRestartTests()
    {
        var services = LoneNode.CreateServices(Self, _journal, new StillClock()) with
        {
            Options = new() { RequestTimeout = TestTimes.Hang },
            Peers = _peer,
            ResumeCheck = this,
            OnFault = _faults.Enqueue,
        };
        _store = LoneNode.Load("default", services, new());
        _activation = new(Host);
    }

    private ReplicaHost Host => _store.Host;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _store.DisposeAsync().AsTask().WaitAsync(TestTimes.Hang);

    Task<bool> IResumeCheck.MayResumeAsync() => _mayResume;

    [Fact]
    public async Task Read_ReplyToThePreviousReplicaArrives_WaitsForTheNewerWrite()
    {
        var abandoned = Host.Reads.WaitAsync(default);
        var late = await _peer.NextQueryAsync();
        await RestartAsync();
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => abandoned);
        var read = Host.Reads.WaitAsync(default);
        var current = await _peer.NextQueryAsync();
        Assert.Equal(late.Round, current.Round);

        await late.AnswerAsync(Slot.Zero);
        await FinishStepAsync();

        Assert.False(read.IsCompleted);
        await current.AnswerAsync(new(1));
        await DecideAsync(1);
        await read;
    }

    [Fact]
    public async Task Open_WritesAreStillQueued_KeepsTheStateUntilTheyAreCommitted()
    {
        _journal.Hold();
        await DecideAsync(1);
        var machine = Host.Machine;
        await _activation.DisposeAsync();

        _activation = new(Host);

        await Task.WhenAny(_journal.Awaited.Task, _activation.Opened);
        Assert.Same(machine, Host.Machine);
        _journal.Commit();
        await _activation.Opened;
        Assert.NotSame(machine, Host.Machine);
        Assert.Equal((new Slot(1), Ballot), (Host.RequiredMachine.Applied, Host.Status.Promised));
    }

    [Theory]
    [InlineData("had promised")]
    [InlineData("had applied")]
    [InlineData("unreadable")]
    public async Task Open_JournalDoesNotRestoreTheReplica_FaultsTheNode(string reason)
    {
        await DecideAsync(1);
        _journal.OnLoad = state => reason switch
        {
            "had promised" => state with { Promised = Ballot.Zero },
            "had applied" => state with { DecidedTo = Slot.Zero },
            _ => throw new JournalException(reason),
        };

        await RestartAsync();

        Assert.Contains(reason, Assert.Single(_faults).Message, StringComparison.Ordinal);
        Assert.Contains(reason, _store.Node.Status.Broken, StringComparison.Ordinal);
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => Host.ReceiveAsync(Other, new Prepare(Ballot, new(1))));
    }

    [Fact]
    public async Task Open_PreviousActivationStillRuns_WaitsForItsLastTransfer()
    {
        var first = Host.RequiredRunner;
        first.Snapshots.BeginSave(Host.RequiredMachine.CaptureAt(Slot.Zero), []);
        var second = new ReplicaActivation(Host);
        Assert.False(second.Opened.IsCompleted);
        var leader = Host.Leader;

        var closing = _activation.DisposeAsync().AsTask();

        // The leader's view changes after the last step.
        await Task.WhenAny(Task.Delay(TestTimes.Hang, leader.Changed));
        Assert.False(second.Opened.IsCompleted);
        _journal.Saved.SetResult();
        await Task.WhenAll(closing, second.Opened);
        Assert.False(_journal.SaveToken.IsCancellationRequested);
        Assert.NotSame(first, Host.RequiredRunner);
    }

    [Fact]
    public async Task Close_StepIsUnfinished_WaitsForIt()
    {
        var mayResume = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _mayResume = mayResume.Task;
        await RestartAsync();
        var action = new ActionInput((_, _, _) => { });
        Host.Post(action);

        var closing = Host.Holder.CloseAsync();

        var hasWaited = !closing.IsCompleted;
        mayResume.SetResult(true);
        await closing.WaitAsync(TestTimes.Hang);
        Assert.True(hasWaited);
        Assert.True(action.HasRun.IsCompleted);
    }

    [Fact]
    public async Task Close_SaveOutlastsTheLastStep_WaitsForIt()
    {
        var runner = Host.RequiredRunner;
        runner.Snapshots.BeginSave(Host.RequiredMachine.CaptureAt(Slot.Zero), []);

        // A waiting read fails after the last step, so only the save can still delay the close.
        var read = Host.Reads.WaitAsync(default);
        runner.Close();
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => read);

        var closing = Host.Holder.CloseAsync();

        Assert.False(closing.IsCompleted);
        _journal.Saved.SetResult();
        await closing.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task Dispose_LoadIsUnfinished_LeavesItsResultToTheNextActivation()
    {
        using var disk = new ManualResetEventSlim();
        await BeginSlowRestartAsync(disk);

        var closing = _activation.DisposeAsync();
        disk.Set();
        await closing;

        Assert.Null(Host.Runner);
        var loaded = Host.RequiredMachine;
        await new ReplicaActivation(Host).Opened;
        Assert.Same(loaded, Host.Machine);
    }

    [Fact]
    public async Task Open_WhileLoading_HasFreedTheStateAndKeepsItsCallersWaiting()
    {
        using var disk = new ManualResetEventSlim();
        var previous = Host.Holder.Replica!;
        var stream = Guid.NewGuid();
        _store.Watches.Streams.Change(new(stream, 1, [new("/a", new(1))], []));
        var poll = _store.Node.WatchAsync(new("/a", new(1), TestTimes.Hang, 1), default);
        await BeginSlowRestartAsync(disk);

        Assert.Null(previous.Machine);
        var read = _store.Node.ReadAsync(DoozerRead.AtLeast(new(1)), default);
        var follow = _store.Watches.Streams.FollowAsync(new(stream, TestTimes.Hang, 1), default);
        disk.Set();
        await _activation.Opened;
        await DecideAsync(1);

        Assert.Equal(new(1), (await read).Revision);
        Assert.Single((await poll).Events);
        Assert.Single((await follow).Events);
    }

    [Theory]
    [InlineData("suspended")]
    [InlineData("full")]
    [InlineData("damaged")]
    public async Task Dispose_MemoryMayBeTheOnlyIntactCopy_PassesTheRunningReplicaOn(string problem)
    {
        await DecideAsync(1);
        _journal.IsFull = problem == "full";
        _journal.Suspension = problem == "suspended" ? problem : null;
        if (problem == "damaged")
        {
            _journal.ReportDamage!(new(new(1), IsSnapshot: false));
            Assert.True(SpinWait.SpinUntil(() => Host.Repair.Damage is not null, TestTimes.Hang));
        }

        var machine = Host.Machine;

        await RestartAsync();

        Assert.Same(machine, Host.Machine);
        await FinishStepAsync();
        await _activation.DisposeAsync();
        await _store.DisposeAsync();
        Assert.Null(Host.Runner);
    }

    [Fact]
    public async Task Damage_ReportedBetweenActivations_ReachesTheNextReplica()
    {
        await DecideAsync(1);
        await _activation.DisposeAsync();

        _journal.ReportDamage!(new(new(1), IsSnapshot: false));
        await RestartAsync();

        Assert.True(SpinWait.SpinUntil(() => Host.Repair.Damage is not null, TestTimes.Hang));
    }

    [Fact]
    public async Task Post_ReplicaIsClosed_ReleasesTheInputsAndAnswersTheirCallers()
    {
        await _activation.DisposeAsync();
        var read = new ReadInput();
        var action = new ActionInput((_, _, _) => { });

        Host.Post(read, action);

        Assert.False(read.IsOpen);
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => read.Readers.Task);
        Assert.False(await action.HasRun.WaitAsync(TestTimes.Hang));
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => Host.ReceiveAsync(Other, new Prepare(Ballot, new(1))));
        var (share, bytes) = Host.PeerBacklog.Enter(Other, 0);
        Assert.Equal(bytes, share.Bytes);
    }

    [Fact]
    public async Task ShutDown_RequestsWaitForALeader_FailsThemAtOnce()
    {
        var write = _store.Node.WriteAsync(new(_store.Node.NewRequestId(), WriteKind.Nop, "/", default, default), default);
        var leases = _store.Node.RequestLeasesAsync(new([], false));

        Host.ShutDown();

        Assert.Equal(DoozerErrorCode.Unavailable, (await write.WaitAsync(TestTimes.Hang)).Error);
        Assert.Equal(DoozerErrorCode.Unavailable, (await leases.WaitAsync(TestTimes.Hang)).Status.Error);
    }

    [Fact]
    public async Task FirstStep_ClusterWasReplacedBetweenActivations_DoesNotVote()
    {
        _mayResume = Task.FromResult(false);
        Assert.IsType<Promise>(await Host.ReceiveAsync(Other, new Prepare(Ballot, new(1))));

        await RestartAsync();

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => Host.ReceiveAsync(Other, new Prepare(Ballot, new(1))));
        Assert.Contains("paused", Host.Failure!.Message, StringComparison.Ordinal);
    }

    private async Task RestartAsync()
    {
        await _activation.DisposeAsync();
        _activation = new(Host);
        await _activation.Opened.WaitAsync(TestTimes.Hang);
    }

    private async Task BeginSlowRestartAsync(ManualResetEventSlim disk)
    {
        var loading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _journal.OnLoad = state =>
        {
            loading.SetResult();
            disk.Wait(TestTimes.Hang);
            return state;
        };
        await _activation.DisposeAsync();
        _activation = new(Host);
        await loading.Task.WaitAsync(TestTimes.Hang);
    }

    private Task DecideAsync(long slot)
    {
        var batch = BatchCodec.Encode([CommandCodec.Encode(new(null, WriteKind.Set, "/a", default, Revision.Clobber))]);
        Host.Post(new MessageInput(Other, new Fetched([new(new(slot), Ballot, batch)], new(slot), false, Other, Ballot), null));
        return FinishStepAsync();
    }

    /// <summary>Waits until the effects of all earlier inputs have run. A step completes its callers last.</summary>
    private async Task FinishStepAsync()
    {
        // The second proposal cannot join the step that has answered the first.
        for (var i = 0; i < 2; i++)
        {
            Assert.Equal(CommandStatus.NotProposed, (await Host.ProposeAsync(new([[0]]))).Results[0].Status);
        }
    }

    private sealed class ControlledJournal() : InlineJournal(new(new()), Self, Other)
    {
        private ConcurrentQueue<Action>? _held;

        public Func<PersistedState, PersistedState> OnLoad { get; set; } = state => state;

        /// <summary>Gets a signal that a caller waits for the writes that are held.</summary>
        public TaskCompletionSource Awaited { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Saved { get; } = new();

        public CancellationToken SaveToken { get; private set; }

        public void Hold() => _held = [];

        public void Commit() => Interlocked.Exchange(ref _held, null)!.ToList().ForEach(append => append());

        public override PersistedState Load(string store) => OnLoad(base.Load(store));

        public override void Append(string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed)
        {
            if (_held is not { } held)
            {
                base.Append(store, writes, completed);
                return;
            }

            held.Enqueue(() => base.Append(store, writes, completed));
            if (completed is not null)
            {
                Awaited.TrySetResult();
            }
        }

        public override Task SaveSnapshotAsync(
            string store, Slot slot, IEnumerable<byte[]> chunks, CancellationToken cancellationToken)
        {
            SaveToken = cancellationToken;
            return Saved.Task.WaitAsync(cancellationToken);
        }
    }

    private sealed record Query(long Round, TaskCompletionSource<Message> Reply)
    {
        // Without the test's synchronization context, the reply is delivered before SetResult returns.
        public Task AnswerAsync(Slot highest) => Task.Run(() => Reply.SetResult(new HighestAccepted(Round, highest)));
    }

    /// <summary>A peer that answers only the queries of reads, and only when the test does.</summary>
    private sealed class HeldReplies : IPeers, IPeer
    {
        private readonly Channel<Query> _queries = Channel.CreateUnbounded<Query>();

        public Task<Query> NextQueryAsync() => _queries.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang);

        public IPeer? Find(string store, NodeId node) => node == Other ? this : null;

        public IReadOnlyList<NodeId> ActiveNodes() => [Self, Other];

        public Task<Message> SendAsync(Envelope envelope, Message request)
        {
            var reply = new TaskCompletionSource<Message>();
            if (request is HighestAcceptedQuery query)
            {
                _queries.Writer.TryWrite(new(query.Round, reply));
            }

            return reply.Task;
        }

        public Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts) => throw new NotSupportedException();

        public Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request) => throw new NotSupportedException();

        public Task<int[]?> RequestLeasesAsync(Envelope envelope, LeaseRequest request) => throw new NotSupportedException();

        public Task<SnapshotChunk> FetchSnapshotAsync(Envelope envelope, int chunk) => throw new NotSupportedException();

        public Task<NodeStatus> GetStatusAsync(Envelope envelope) => throw new NotSupportedException();

        public Task<ProtocolPage> GetProtocolAsync(Envelope envelope, long after, int limit) => throw new NotSupportedException();
    }
}
