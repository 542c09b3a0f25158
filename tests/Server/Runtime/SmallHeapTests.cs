using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Tests a follower with the budget of a 96 MiB heap, whose leader answers only when the test does.</summary>
public sealed class SmallHeapTests : IPeers, IPeer, IDisposable
{
    private static readonly NodeId Leader = NodeId.Parse("LEADER");
    private readonly NodeIdentity _identity = NodeIdentity.Open(new DoozerOptions { InMemory = true });
    private readonly DoozerMetrics _metrics = new();
    private readonly MemoryBudget _memory = new(new(), 96 << 20);
    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<(int Commands, TaskCompletionSource<ProposeReply> Reply)> _proposals = new();

    public void Dispose()
    {
        _identity.Dispose();
        _metrics.Dispose();
    }

    [Fact]
    public async Task Write_PendingWritesFillTheirShare_IsRejected()
    {
        await using var journal = new MemoryJournal();
        await using var host = Start(journal);
        var forwarder = new WriteForwarder(host, Services(journal));

        var writes = Enumerable.Range(0, 4).Select(_ => forwarder.WriteAsync(new byte[1_000_000], id: null, default)).ToList();

        Assert.Equal([false, false, false, true], writes.Select(write => write.IsCompleted));
        Assert.Equal(DoozerErrorCode.LimitExceeded, (await writes[3]).Error);
    }

    [Fact]
    public async Task Write_LeaderLeftItUnanswered_IsResentOnlyAfterAProbeIsAnswered()
    {
        await using var journal = new MemoryJournal();
        await using var host = await FollowAsync(journal);
        var write = new WriteForwarder(host, Services(journal)).WriteAsync(new byte[10], id: null, default);
        Assert.Equal(1, NextProposal().Commands);

        var probe = NextProposal();
        Assert.Equal(0, probe.Commands);
        probe.Reply.SetResult(new([]));

        var retry = NextProposal();
        retry.Reply.SetResult(new([new(CommandStatus.Applied, default, new(7), new(1))]));
        Assert.Equal(new(7), (await write.WaitAsync(TestTimes.Hang)).Revision);
    }

    [Fact]
    public async Task Write_LeaderHasNoMemoryForIt_IsRejectedWithTheRemedy()
    {
        await using var journal = new MemoryJournal();
        await using var host = await FollowAsync(journal);
        var write = new WriteForwarder(host, Services(journal)).WriteAsync(new byte[10], id: null, default);

        NextProposal().Reply.SetResult(new([new(CommandStatus.NotProposed, DoozerErrorCode.LimitExceeded, default, default)]));

        var reply = await write.WaitAsync(TestTimes.Hang);
        Assert.Equal(DoozerErrorCode.LimitExceeded, reply.Error);
        Assert.Contains("delete files", reply.Detail, StringComparison.Ordinal);
        Assert.Equal(0, _memory.PendingWrites.Used);
    }

    [Fact]
    public async Task Subscribe_WatchesFillTheirShare_IsRejectedUntilOneEnds()
    {
        await using var journal = new MemoryJournal();
        await using var host = Start(journal);
        using var tree = new DirectoryTree("default", () => host.Machine, Services(journal), new LoneNode());
        var watches = new List<Subscription>();

        var refusal = Assert.Throws<DoozerException>(() => watches.AddRange(Enumerable.Range(0, 4_000).Select(_ => Subscribe())));

        Assert.Equal(DoozerErrorCode.LimitExceeded, refusal.Code);
        Assert.InRange(watches.Count, 2_900, 3_100);
        tree.Unsubscribe(watches[0]);
        Subscribe();
        Assert.Equal(watches.Count, tree.Count);

        Subscription Subscribe() => tree.Subscribe(tree.CreateSubscriber(new(1)), Glob.Parse("/a/*"), new(1));
    }

    [Fact]
    public async Task Subscribe_OthersFillTheShare_AdmitsAnotherTokenLocksAndRevocation()
    {
        await using var journal = new MemoryJournal();
        await using var host = Start(journal);
        using var tree = new DirectoryTree("default", () => host.Machine, Services(journal), new LoneNode());

        Assert.InRange(Fill(new("batch"), "/a/*"), 2_300, 2_500);
        Assert.InRange(Fill(default, "/a/*"), 500, 700);

        Assert.InRange(Fill(new("shop"), "/a/*"), 80, 100);
        Assert.InRange(Fill(new("batch"), "/lock/a/*"), 80, 100);
        Assert.Equal(4_000, Fill(WatchOwner.Node, "/ctl/access/shop"));

        int Fill(WatchOwner owner, string glob) => Enumerable.Range(0, 4_000).TakeWhile(_ =>
        {
            var subscriber = tree.CreateSubscriber(new(1));
            subscriber.Owner = owner;
            return Record.Exception(() => tree.Subscribe(subscriber, Glob.Parse(glob), new(1))) is null;
        }).Count();
    }

    [Fact]
    public async Task Write_DataFillsThePendingWrites_CoordinationIsAdmittedAndDataIsToldToWait()
    {
        await using var journal = new MemoryJournal();
        await using var host = Start(journal);
        var forwarder = new WriteForwarder(host, Services(journal));
        _memory.PendingWrites.For(new("shop", IsCoordination: false)).Add(_memory.PendingWrites.Limit);

        Assert.False(forwarder.WriteAsync(new byte[100], null, default, new("shop", IsCoordination: true)).IsCompleted);
        Assert.True(
            (await forwarder.WriteAsync(new byte[100], null, default, new("shop", IsCoordination: false))).RetryAfterMs > 0);
    }

    [Fact]
    public async Task Read_FutureReadsFillTheirShare_IsRejectedUntilTheyEnd()
    {
        await using var journal = new MemoryJournal();
        await using var host = Start(journal);
        using var watches = new StoreWatches(host, Services(journal), new LoneNode());
        var node = new StoreRequests(host, watches, Services(journal), new(NullLoggerFactory.Instance));
        using var stop = new CancellationTokenSource();
        var reads = Enumerable.Range(0, 384).Select(_ => node.ReadAsync(DoozerRead.At(new(9)), stop.Token)).ToList();

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => node.ReadAsync(DoozerRead.At(new(9)), stop.Token));

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(reads));
        Assert.Equal(0, _memory.FutureReads.Used);
    }

    [Fact]
    public async Task Leases_LeaderIsSilent_AreBoundedForEachTokenAndReplacedByAProbe()
    {
        await using var journal = new MemoryJournal();
        await using var host = await FollowAsync(journal);
        var forwarder = new LeaseForwarder(host, Services(journal));
        var request = new LeaseRequest(new LeaseId[StoreBatches.MaxLeases], Prolong: true);

        Assert.Equal(7, Enumerable.Range(0, 20).Count(_ => !forwarder.SendAsync("batch", request).IsCompleted));
        Assert.False(forwarder.SendAsync("shop", new([LeaseId.Create()], Prolong: true)).IsCompleted);

        Assert.Equal(0, NextProposal().Commands);
    }

#if !DEBUG // A debug build keeps every local variable alive.
    [Fact]
    public async Task Unload_WhileWatchesWait_FreesTheState()
    {
        await using var journal = new MemoryJournal();
        await using var host = await FollowAsync(journal);
        using var stop = new CancellationTokenSource();
        using var store = new StoreWatches(host, Services(journal), new LoneNode());
        var stream = new WatchStream(host, store.Directories, _time, new(1));
        stream.TryUpdateSubscriptions(new(Guid.Empty, 1, [new("/a/*", new(1))], []));
        var wait = TimeSpan.FromDays(1);
        Task[] watches =
        [
            store.Polls.ReadAsync(new("/a/*", new(1), wait, 1), stop.Token),
            stream.FollowAsync(new(Guid.Empty, wait, 1), sink: null, stop.Token),
        ];
        var state = await Task.Run(() => new WeakReference(host.Machine));

        host.Post(new ActionInput((replica, nowMs, effects) => replica.Unload(new(1), nowMs, effects)));

        Assert.True(SpinWait.SpinUntil(IsFreed, TestTimes.Hang));
        Assert.DoesNotContain(watches, watch => watch.IsCompleted);
        await stop.CancelAsync();

        bool IsFreed()
        {
            GC.Collect();
            return !state.IsAlive;
        }
    }
#endif

    [Fact]
    public async Task AcceptAsync_ResentBatchWhileTheDiskHangs_IsRefusedOnceTheCopiesFillTheirShare()
    {
        using var scratch = new ScratchDirectory();
        using var disk = new ManualResetEventSlim();
        var options = new JournalOptions { Probe = _ => disk.Wait(TestTimes.Hang) };
        await using var open = new Journal.OpenJournal(scratch.Path, options);
        await using var host = Start(open.Journal);
        var command = new Command(null, WriteKind.Set, "/a", new byte[1_000_000], Revision.Clobber);
        var batch = BatchCodec.Encode([CommandCodec.Encode(command)]);
        Accept[] accepts = [new(new(new(1), new(1, Leader), batch), Slot.Zero)];
        var votes = Enumerable.Range(0, 4).Select(_ => host.AcceptAsync(Leader, accepts)).ToList();

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => host.AcceptAsync(Leader, accepts));

        disk.Set();
        await Task.WhenAll(votes);
        Assert.Equal(0, _memory.Votes.Used);
    }

    IPeer IPeers.Find(string store, NodeId node) => this;

    IReadOnlyList<NodeId> IPeers.ActiveNodes() => [Leader];

    Task<SnapshotChunk> IPeer.FetchSnapshotAsync(Envelope envelope, int chunk) =>
        throw new NotSupportedException();

    Task<NodeStatus> IPeer.GetStatusAsync(Envelope envelope) =>
        throw new NotSupportedException();

    Task<ProtocolPage> IPeer.GetProtocolAsync(Envelope envelope, long after, int limit) =>
        throw new NotSupportedException();

    Task<Message[]> IPeer.AcceptAsync(Envelope envelope, Accept[] accepts) => throw new NotSupportedException();

    Task<Message> IPeer.SendAsync(Envelope envelope, Message request) => throw new NotSupportedException();

    Task<int[]?> IPeer.RequestLeasesAsync(Envelope envelope, LeaseRequest request) => new TaskCompletionSource<int[]?>().Task;

    Task<ProposeReply> IPeer.ProposeAsync(Envelope envelope, ProposeRequest request)
    {
        var reply = new TaskCompletionSource<ProposeReply>();
        _proposals.Enqueue((request.Commands.Length, reply));
        return reply.Task;
    }

    /// <summary>Advances the clock until the forwarder makes its next call.</summary>
    private (int Commands, TaskCompletionSource<ProposeReply> Reply) NextProposal()
    {
        (int, TaskCompletionSource<ProposeReply>) proposal = default;
        Assert.True(SpinWait.SpinUntil(() => _proposals.TryDequeue(out proposal) || Advance(), TestTimes.Hang));
        return proposal;

        bool Advance()
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            return false;
        }
    }

    private async Task<ReplicaHost> FollowAsync(IJournal journal)
    {
        var host = Start(journal);
        await host.ReceiveAsync(Leader, new Heartbeat(new(1, Leader), Slot.Zero, new(1), 0, 0));
        Assert.True(SpinWait.SpinUntil(() => host.Leader.Node == Leader, TestTimes.Hang));
        return host;
    }

    private ReplicaHost Start(IJournal journal)
    {
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, Leader]));
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(new StateMachine(new()).CaptureAt(Slot.Zero), [voters]));
        var host = new ReplicaHost("default", Services(journal), new(), PersistedState.Empty, snapshot);
        _ = new ReplicaActivation(host);
        return host;
    }

    private ReplicaServices Services(IJournal journal) => new(
        _identity, this, journal, new() { RequestTimeout = TimeSpan.FromDays(1) }, _time, NullLogger.Instance,
        _metrics, error => Assert.Fail(error.ToString()))
    {
        Memory = _memory,
        NewSeed = () => 1,
    };
}
