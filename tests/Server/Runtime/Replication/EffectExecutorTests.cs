using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Tests.Replication;

/// <summary>Tests the runtime's side of <see cref="IReplicaEffects"/>, which the store's simulation replaces with its own.</summary>
public sealed class EffectExecutorTests : IAsyncLifetime
{
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId Other = NodeId.Parse("OTHER");
    private static readonly AcceptedEntry Entry = new(new(1), new(1, Other), new byte[100]);
    private static readonly Fetched EmptyPage = new([], Entry.Slot, false, Other, Entry.Ballot);

    private readonly FakeTimeProvider _time = new();
    private readonly LogLines _log = new();
    private readonly RecordingJournal _journal = new();
    private readonly PeerRecorder _peers = new();
    private OpenStore _store = null!;
    private EffectExecutor _effects = null!;

    public async Task InitializeAsync()
    {
        var logger = _log.CreateLogger("store");
        var services = LoneNode.CreateServices(Self, _journal, _time) with { Logger = logger, Peers = _peers };
        _store = LoneNode.Load("default", services, new());
        await new ReplicaActivation(_store.Host).Opened;
        _effects = new(_store.Host, _store.Host.RequiredRunner, services, _store.Host.Holder.Replica!, new(_time, () => { }));
    }

    public async Task DisposeAsync()
    {
        await _effects.DisposeAsync();
        await _store.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public void Append_NoWriteAndNoReply_DoesNotUseTheJournal()
    {
        _effects.Append([], []);

        Assert.Empty(_journal.Appends);
    }

    [Fact]
    public void Append_WriteWithoutAReply_DoesNotWaitForASync()
    {
        _effects.Append([new DecidedWrite(Slot.Zero)], []);

        Assert.Equal((1, false, 0), Assert.Single(_journal.Appends));
    }

    [Fact]
    public void Append_SeveralPromises_AddsAllTheirEntriesToTheBacklog()
    {
        var promise = new PendingReply(new Promise(Entry.Ballot, Entry.Slot, [Entry], Slot.Zero, false), Other, NewCaller());

        _effects.Append([], [promise, promise]);

        Assert.Equal((0, true, 2 * Entry.Batch.Length), Assert.Single(_journal.Appends));
    }

    [Fact]
    public void Send_MessagesToThisNodeAndAPeer_SendsOnlyToThePeer()
    {
        _effects.Send([new(Self, new Fetch(new(1))), new(Other, new Fetch(new(1)))]);

        Assert.Equal([Other], _peers.Addressed);
    }

    [Fact]
    public async Task RequestsAndReplies_WhileTheProtocolIsRead_AreRecorded()
    {
        _store.Host.ProtocolTap.Read(0, 10);

        _effects.Send([new(Other, new Prepare(Entry.Ballot, Entry.Slot))]);
        await ReplyAsync(new Accepted(Entry.Ballot, Entry.Slot));

        Assert.Equal(
            [(ProtocolKind.Prepare, Other), (ProtocolKind.Accepted, Other)],
            _store.Host.ProtocolTap.Read(0, 10).Events.Select(sent => (sent.Kind, sent.Peer)));
    }

    [Fact]
    public void Answers_SeveralCallersWait_ReachOnlyTheirOwn()
    {
        var lease = new LeaseInput(new([], Prolong: false));
        var read = new ReadInput();
        var timedOut = new ReadInput();
        var leaseToken = _effects.AddWaiter(lease);
        var readToken = _effects.AddWaiter(read);
        var timedOutToken = _effects.AddWaiter(timedOut);
        _effects.RemoveWaiter(timedOutToken);

        _effects.CompleteRead(timedOutToken);
        _effects.CompleteRead(readToken);
        _effects.CompleteLease(new(leaseToken, [7]));

        Assert.True(lease.Reply.Task is { IsCompleted: true, Result: [7] });
        Assert.True(read.Readers.Task.IsCompletedSuccessfully);
        Assert.False(timedOut.Readers.Task.IsCompleted);
    }

    [Fact]
    public void AbandonWaiters_ReaderStillWaits_FailsIt()
    {
        var read = new ReadInput();
        _effects.AddWaiter(read);

        _effects.AbandonWaiters();

        Assert.IsType<DoozerUnavailableException>(read.Readers.Task.Exception?.InnerException);
    }

    [Fact]
    public async Task Reply_Refusal_FailsTheCallAndNotTheNode()
    {
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => ReplyAsync(new Refused("the disk is slow")));

        Assert.Null(_store.Host.Failure);
    }

    [Fact]
    public async Task Reply_InvalidMessages_RejectsEachAndLogsOneEachMinute()
    {
        _time.Advance(TimeSpan.FromHours(1));

        await RejectAsync("first", then: TimeSpan.FromSeconds(59));
        await RejectAsync("suppressed", then: TimeSpan.FromSeconds(1));
        await RejectAsync("later", then: TimeSpan.Zero);

        Assert.Collection(
            _log.All.Where(line => line.Contains("invalid message", StringComparison.Ordinal)),
            line => Assert.Contains("first", line, StringComparison.Ordinal),
            line => Assert.Contains("later", line, StringComparison.Ordinal));

        async Task RejectAsync(string reason, TimeSpan then)
        {
            await Assert.ThrowsAsync<DoozerException>(() => ReplyAsync(new InvalidMessage(reason)));
            _time.Advance(then);
        }
    }

    [Fact]
    public async Task Reply_EntriesAreOnlyInTheJournal_ReadsThem()
    {
        _journal.Read = () => [Entry];

        Assert.Equal([Entry], Assert.IsType<Fetched>(await FetchAsync()).Entries);
    }

    [Fact]
    public async Task Reply_JournalCannotBeRead_SendsAnEmptyPageAndContinues()
    {
        _journal.Read = () => throw new JournalException("a bad sector");

        Assert.Equal(EmptyPage, await FetchAsync());

        Assert.Null(_store.Host.Failure);
        Assert.Contains(_log.All, line => line.Contains("a bad sector", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Reply_ReadOfTheJournalFailsUnexpectedly_FailsTheCallAndTheNode()
    {
        _journal.Read = () => throw new InvalidOperationException();

        await Assert.ThrowsAsync<InvalidOperationException>(FetchAsync);

        Assert.NotNull(_store.Host.Failure);
    }

    private static TaskCompletionSource<Message> NewCaller() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task<Message> FetchAsync() => ReplyAsync(new JournalRead(Entry.Slot, Entry.Slot, 1_000, EmptyPage));

    private Task<Message> ReplyAsync(Message message)
    {
        var caller = NewCaller();
        _effects.Reply(new(message, Other, caller));
        return caller.Task.WaitAsync(TestTimes.Hang);
    }

    private sealed class RecordingJournal() : InlineJournal(new(new()), Self, Other), IJournal
    {
        public List<(int Writes, bool AwaitsSync, long ReplyBytes)> Appends { get; } = [];

        public Func<AcceptedEntry[]> Read { get; set; } = () => [];

        public void AppendWithReplies(
            string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed, long replyBytes) =>
            Appends.Add((writes.Count, completed is not null, replyBytes));

        IReadOnlyList<AcceptedEntry> IJournal.ReadDecided(string store, Slot from, Slot to, int maxBytes) => Read();
    }

    private sealed class PeerRecorder : IPeers
    {
        public List<NodeId> Addressed { get; } = [];

        public IPeer? Find(string store, NodeId node)
        {
            Addressed.Add(node);
            return null;
        }

        public IReadOnlyList<NodeId> ActiveNodes() => [];
    }
}
