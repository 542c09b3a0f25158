using System.Reflection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Tests one store on a node that cannot reach its peers.</summary>
public sealed class ReplicaHostTests : IDisposable
{
    private static readonly NodeId Other = NodeId.Parse("OTHER");
    private readonly NodeIdentity _identity = NodeIdentity.Open(new DoozerOptions { InMemory = true });
    private readonly DoozerMetrics _metrics = new();
    private readonly CapturedState _empty = new StateMachine(new StateMachineOptions()).CaptureAt(Slot.Zero);

    public void Dispose()
    {
        _identity.Dispose();
        _metrics.Dispose();
    }

    /// <summary>Otherwise each read would take memory until a majority is back.</summary>
    [Fact]
    public async Task Reads_AbandonedWithoutAMajority_StopQueryingPeers()
    {
        await using var journal = new MemoryJournal();
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, Other]));
        await using var host = Start(journal, SnapshotCodec.Decode(SnapshotCodec.Encode(_empty, [voters])));
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => host.Reads.WaitAsync(default));

        var asks = new TaskCompletionSource<bool>();
        host.Post(new ActionInput((replica, nowMs, effects) =>
        {
            replica.Tick(nowMs + 60_000, effects);
            asks.SetResult(effects.Messages.Exists(outgoing => outgoing.Message is HighestAcceptedQuery));
        }));
        Assert.False(await asks.Task);
    }

    [Fact]
    public async Task Reads_TimeOutWithAFullDisk_NameTheDiskAndTheReadThatWorks()
    {
        using var scratch = new ScratchDirectory();
        await using var open = new Journal.OpenJournal(scratch.Path, new JournalOptions { GetSpaceLevel = () => SpaceLevel.Little });
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, Other]));
        await using var host = Start(open.Journal, SnapshotCodec.Decode(SnapshotCodec.Encode(_empty, [voters])));

        var refusal = await Assert.ThrowsAsync<DoozerUnavailableException>(() => host.Reads.WaitAsync(default));

        Assert.Contains($"the disk of node {_identity.Self} is full", refusal.Message, StringComparison.Ordinal);
        Assert.Matches("free space.*local read", refusal.Message);
        Assert.Contains($"get -r {host.Machine!.Current.Revision}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Receive_DiskHangs_TakesNoMoreEntriesUntilTheBacklogIsWritten()
    {
        using var scratch = new ScratchDirectory();
        using var disk = new ManualResetEventSlim();
        var options = new JournalOptions { MaxBacklogBytes = 1 << 16, Probe = _ => disk.Wait(Journal.JournalTesting.TestTimeout) };
        await using var open = new Journal.OpenJournal(scratch.Path, options);
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, Other]));
        await using var host = Start(open.Journal, SnapshotCodec.Decode(SnapshotCodec.Encode(_empty, [voters])));
        var batch = BatchCodec.Encode([CommandCodec.Encode(new(null, WriteKind.Set, "/a", new byte[1 << 16], Revision.Clobber))]);
        var (first, second) = (new AcceptedEntry(new(1), new(1, Other), batch), new AcceptedEntry(new(2), new(1, Other), batch));
        var vote = host.ReceiveAsync(Other, new Accept(first, Slot.Zero));
        Assert.True(SpinWait.SpinUntil(() => open.Journal.BacklogPercent >= 100, Journal.JournalTesting.TestTimeout));

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => host.ReceiveAsync(Other, new Accept(second, Slot.Zero)));
        Assert.Equal(Slot.Zero, await FetchAsync());

        disk.Set();
        Assert.IsType<Accepted>(await vote);
        Assert.True(SpinWait.SpinUntil(() => open.Journal.BacklogPercent < 100, Journal.JournalTesting.TestTimeout));
        Assert.Equal(second.Slot, await FetchAsync());

        Task<Slot> FetchAsync()
        {
            var applied = new TaskCompletionSource<Slot>(TaskCreationOptions.RunContinuationsAsynchronously);
            host.Post(new MessageInput(Other, new Fetched([first, second], second.Slot, false, Other, second.Ballot), null));
            host.Post(new ActionInput((replica, _, _) => applied.SetResult(replica.Applied)));
            return applied.Task;
        }
    }

    /// <summary>A candidate repeats its request while it waits, and all the promises would be sent at once.</summary>
    [Fact]
    public async Task Receive_PromisesWaitForAHungDisk_RefusesMoreOnceTheyFillTheBacklog()
    {
        using var scratch = new ScratchDirectory();
        using var disk = new ManualResetEventSlim();
        var options = new JournalOptions { MaxBacklogBytes = 1 << 16, Probe = _ => disk.Wait(Journal.JournalTesting.TestTimeout) };
        await using var open = new Journal.OpenJournal(scratch.Path, options);
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, Other]));
        await using var host = Start(open.Journal, SnapshotCodec.Decode(SnapshotCodec.Encode(_empty, [voters])));

        // The entry and one promise that reports it fill the backlog. The entry alone does not.
        var batch = BatchCodec.Encode([CommandCodec.Encode(new(null, WriteKind.Set, "/a", new byte[1 << 15], Revision.Clobber))]);
        var prepare = new Prepare(new(2, Other), new(1));
        _ = host.ReceiveAsync(Other, new Accept(new(new(1), new(1, Other), batch), Slot.Zero));
        var promise = host.ReceiveAsync(Other, prepare);
        Assert.True(SpinWait.SpinUntil(() => open.Journal.BacklogPercent >= 100, Journal.JournalTesting.TestTimeout));

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => host.ReceiveAsync(Other, prepare));

        disk.Set();
        Assert.Single(Assert.IsType<Promise>(await promise).Entries);
        Assert.True(SpinWait.SpinUntil(() => open.Journal.BacklogPercent < 50, Journal.JournalTesting.TestTimeout));
        Assert.IsType<Promise>(await host.ReceiveAsync(Other, prepare));
    }

    /// <summary>The last nodes of a cluster that is shutting down have no peer to transfer to.</summary>
    [Fact]
    public async Task LeaveAsync_NoLeader_DoesNotWait()
    {
        await using var journal = new MemoryJournal();
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, Other]));
        await using var host = Start(journal, SnapshotCodec.Decode(SnapshotCodec.Encode(_empty, [voters])));

        Assert.True(host.LeaveAsync(default).IsCompleted);
    }

    /// <summary>A is about to stop, and D has just replaced C.</summary>
    [Theory]
    [InlineData("A B C", "A B D", true)]
    [InlineData("A B D", "A B D", false)]       // the replacement is a voter
    [InlineData("A B C", "A B", false)]         // all nodes stop: there is no successor
    [InlineData("A B C", "A B C D", false)]
    [InlineData("B C D", "A B", false)]
    [InlineData("A", "A D", true)]
    public void MustTransferVote_VoteIsLostWithTheNode_OnlyIfAnotherNodeCanTakeIt(string voters, string active, bool waits)
    {
        Assert.Equal(waits, StoreDeparture.MustTransferVote(NodeId.Parse("A"), Nodes(voters), Nodes(active)));

        static List<NodeId> Nodes(string names) => [.. names.Split(' ').Select(NodeId.Parse)];
    }

    [Theory]
    [InlineData("OTHER")]
    [InlineData(null)]      // the sender claims to be this node
    public async Task Receive_InvalidMessage_IsRefusedAndTheNodeContinues(string? sender)
    {
        await using var journal = new MemoryJournal();
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, Other]));
        await using var host = Start(journal, SnapshotCodec.Decode(SnapshotCodec.Encode(_empty, [voters])));
        var from = sender is null ? _identity.Self : NodeId.Parse(sender);
        var refusal = await Assert.ThrowsAsync<DoozerException>(() => host.ReceiveAsync(from, new Prepare(new(long.MaxValue, from), new(1))));
        Assert.Contains("invalid message", refusal.Message, StringComparison.Ordinal);
        Assert.IsType<Promise>(await host.ReceiveAsync(Other, new Prepare(new(1, Other), new(1))));
    }

    /// <summary>Its state may be corrupt, and pending calls would never complete.</summary>
    [Fact]
    public async Task Store_DetectsABrokenInvariant_RejectsAllCallsWithTheReason()
    {
        await using var journal = new MemoryJournal();
        var told = new TaskCompletionSource<Exception>();
        var services = Services(journal, new(), told.SetResult);
        var alone = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self]));
        await using var host = new ReplicaHost(
            "default", services, new ReplicaOptions(), PersistedState.Empty, SnapshotCodec.Decode(SnapshotCodec.Encode(_empty, [alone])));
        using var watches = new StoreWatches(host, services, new LoneNode());
        var node = new StoreRequests(host, watches, services, new AuditTrail(NullLoggerFactory.Instance));
        new ReplicaActivation(host).StartClock();
        await LeaderIsAsync(_identity.Self);
        await node.ReadAsync(DoozerRead.Local, default);
        var reading = node.ReadAsync(DoozerRead.AtLeast(new(9)), default);
        var watching = node.WatchAsync(new("/**", new(1), TimeSpan.FromHours(1), 1), default);

        host.Post(new ActionInput((_, _, _) => throw new InvalidOperationException("two leaders")));

        Assert.Equal("two leaders", (await told.Task).Message);
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => reading);
        Assert.Equal(DoozerErrorCode.Unavailable, (await watching).Status.Error);
        foreach (var read in (DoozerRead[])[DoozerRead.Local, DoozerRead.AtLeast(new(0)), DoozerRead.At(new(1)), DoozerRead.Linearizable])
        {
            await Assert.ThrowsAsync<DoozerUnavailableException>(() => node.ReadAsync(read, default));
        }

        Assert.Equal(DoozerErrorCode.Unavailable, (await node.WatchAsync(new("/**", new(1), TimeSpan.Zero, 1), default)).Status.Error);
        Assert.Equal(DoozerErrorCode.Unavailable, (await node.RequestLeasesAsync(new([], false))).Status.Error);
        Assert.Equal(DoozerErrorCode.ReadOnly, (await node.WriteAsync(new(node.NewRequestId(), WriteKind.Nop, "/", default, default), default)).Error);
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => host.RequiredRunner.Snapshots.ReadChunkAsync(Other, 0));
        await LeaderIsAsync(NodeId.None);
        var status = node.Status;
        Assert.Equal(("two leaders", false, false), (status.Broken, status.CanWrite, status.HasJoined));

        async Task LeaderIsAsync(NodeId leader)
        {
            while (host.Leader is var now && now.Node != leader)
            {
                await Task.Delay(Timeout.Infinite, now.Changed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Otherwise a replaced snapshot would stay on the disk.</summary>
    [Fact]
    public async Task SnapshotReader_Abandoned_IsClosed()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        await using var journal = new MemoryJournal();
        await journal.SaveSnapshotAsync("default", Slot.Zero, [[1], [2], [3]], default);
        var services = Services(journal, new(), time: time);
        await using var host = Start(journal, null);
        await using var transfer = new SnapshotTransfer(host, host.RequiredRunner, services);
        await transfer.ReadChunkAsync(Other, 0);
        time.Advance(TimeSpan.FromSeconds(50));
        await transfer.ReadChunkAsync(Other, 1);
        time.Advance(TimeSpan.FromSeconds(50));
        await transfer.ReadChunkAsync(Other, 2);

        time.Advance(TimeSpan.FromMinutes(2));

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => transfer.ReadChunkAsync(Other, 3));
    }

    /// <summary>Otherwise the journal would be closed while they use it.</summary>
    [Fact]
    public async Task DisposeAsync_SnapshotsInProgress_CancelsAndAwaitsThem()
    {
        var journal = DispatchProxy.Create<IJournal, Slow>();
        var host = Start(journal, null);
        host.RequiredRunner.Snapshots.BeginFetch(Other);
        host.RequiredRunner.Snapshots.BeginSave(_empty, []);
        var saving = ((Slow)(object)journal).Call!;
        Assert.False(saving.IsCompleted);

        await host.DisposeAsync();

        Assert.True(saving.IsCanceled);
    }

    /// <summary>Without a leader, writes stay pending. Rejected writes must not count toward the limit.</summary>
    [Theory]
    [InlineData(3, 1_000_000)]
    [InlineData(1_000, 3_000)]
    public async Task Write_AtThePendingLimit_TheNextIsRefused(int requests, long bytes)
    {
        await using var journal = new MemoryJournal();
        await using var host = Start(journal, null);
        var options = new DoozerOptions { MaxPendingRequests = requests, MaxPendingBytes = bytes };
        var forwarder = new WriteForwarder(host, Services(journal, options, time: new FakeTimeProvider()));
        var waiting = new List<Task<WriteReply>> { WriteAsync(1_000), WriteAsync(1_000) };
        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(DoozerErrorCode.LimitExceeded, (await WriteAsync(1_000_000)).Error);
        }

        waiting.Add(WriteAsync(1_000));

        Assert.Equal(DoozerErrorCode.LimitExceeded, (await WriteAsync(1_000)).Error);
        Assert.All(waiting, write => Assert.False(write.IsCompleted));

        Task<WriteReply> WriteAsync(int length) => forwarder.WriteAsync(new byte[length], id: null, CancellationToken.None);
    }

    [Fact]
    public async Task Follow_TheNodeHasHadNoLeaderForSeconds_IsUnavailable()
    {
        var (time, stream) = (new FakeTimeProvider(), Guid.NewGuid());
        await using var journal = new MemoryJournal();
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, Other]));
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(_empty, [voters]));
        await using var host = new ReplicaHost("default", Services(journal, new(), time: time), new(), PersistedState.Empty, snapshot);
        using var watches = new StoreWatches(host, Services(journal, new(), time: time), new LoneNode());
        watches.Streams.Change(new(stream, 1, [new("/a", new(1))], []));
        var duringElection = watches.Streams.FollowAsync(new(stream, TimeSpan.FromSeconds(1), 1), default);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(DoozerErrorCode.None, (await duringElection).Status.Error);

        var partitioned = watches.Streams.FollowAsync(new(stream, TimeSpan.FromSeconds(4), 1), default);
        time.Advance(TimeSpan.FromSeconds(4));

        Assert.Equal(DoozerErrorCode.Unavailable, (await partitioned).Status.Error);
    }

    private ReplicaHost Start(IJournal journal, StoreSnapshot? snapshot)
    {
        var services = Services(journal, new() { RequestTimeout = TimeSpan.FromMilliseconds(20) });
        var host = new ReplicaHost("default", services, new ReplicaOptions(), PersistedState.Empty, snapshot);
        _ = new ReplicaActivation(host);
        return host;
    }

    private ReplicaServices Services(
        IJournal journal, DoozerOptions options, Action<Exception>? onFault = null, TimeProvider? time = null) => new(
        _identity, new LoneNode(), journal, options,
        time ?? TimeProvider.System, NullLogger.Instance, _metrics, onFault ?? (error => Assert.Fail(error.ToString())))
        { NewSeed = () => 1 };

    /// <summary>
    /// Fakes a journal whose calls complete only when cancelled.
    /// </summary>
    public class Slow : DispatchProxy
    {
        public Task? Call { get; private set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
        {
            nameof(IJournal.OnDamaged) or $"get_{nameof(IJournal.Space)}" => null,
            nameof(IJournal.SaveSnapshotAsync) => Call = Task.Delay(Timeout.Infinite, (CancellationToken)args![^1]!),
            var other => throw new NotSupportedException(other),
        };
    }
}
