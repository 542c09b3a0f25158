using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests a follower that is far behind, and a replica that serves one.</summary>
public sealed class CatchUpTests
{
    private const long Gap = 1_000;
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId Leader = NodeId.Parse("LEADER");
    private static readonly NodeId Other = NodeId.Parse("OTHER");
    private static readonly Ballot Ballot = new(1, Leader);
    private readonly Effects _effects = new();
    private readonly Replica _replica = new(
        Self, new() { RetainedLogBytes = 10_000, State = new() { History = 1 } }, PersistedState.Empty, SnapshotOf(0), seed: 1);

    private long _nowMs;

    private Slot TruncatedTo => _replica.Acceptor.Log.TruncatedTo;

    [Fact]
    public void Fetched_TwoRepliesToOneRequest_RequestTheNextPageOnce()
    {
        Assert.Single(Beat());

        Assert.Single(Receive(Leader, Page(1, 10)));
        Assert.Empty(Receive(Other, Page(1, 11)));
    }

    [Fact]
    public void Fetch_NoReply_BacksOff()
    {
        var sentMs = new List<long>();
        for (; _nowMs < 4_000; _nowMs += 10)
        {
            sentMs.AddRange(Beat().Select(_ => _nowMs));
        }

        Assert.Equal([0, 150, 450, 1050, 2260, 3460], sentMs, (one, other) => Math.Abs(one - other) <= 30);
    }

    [Fact]
    public void Fetch_PagesTakeSeconds_IsNotRepeatedBeforeTwiceThatTime()
    {
        var sent = Beat();
        _replica.Flow.Admit(sent, new(Self, new(), 1), voters: 2, _nowMs);
        _nowMs = 3_000;
        _replica.Flow.OnReply(sent[0], Page(1, 10), _nowMs);
        Assert.Single(Receive(Leader, Page(1, 10)));

        _nowMs = 8_999;
        Assert.Empty(Beat());
        _nowMs = 9_000;
        Assert.Single(Beat());
    }

    [Fact]
    public void Fetch_HalfOfTheDiskBacklogIsUsed_Pauses()
    {
        _replica.Disk.BacklogPercent = 50;
        Assert.Empty(Beat());

        _replica.Disk.BacklogPercent = 49;
        Assert.Single(Beat());
    }

    [Fact]
    public void Install_LeaderHasTruncatedItsLog_ContinuesWithTheSourceOfTheSnapshot()
    {
        CopyFrom(Other, slot: 100);

        Assert.Equal(Other, Assert.Single(Beat()).To);
        Receive(Leader, Truncated());
        Assert.Null(_effects.SnapshotFrom);
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(101, true)]
    public void Install_SourceSendsNoEntries_KeepsItOnlyIfItHasMore(int sourceApplied, bool keepsSource)
    {
        CopyFrom(Other, slot: 100);
        Beat();

        Receive(Other, new Fetched([], new(sourceApplied), SnapshotNeeded: false, Leader, Ballot));

        Receive(Leader, Truncated());
        Assert.Equal(keepsSource ? null : Leader, _effects.SnapshotFrom);
    }

    [Fact]
    public void Progress_SourceTruncatedTheLogAfterItsSnapshot_CannotFinish()
    {
        CopyFrom(Other, slot: 100);
        _replica.Tick(_nowMs, _effects);
        Assert.Equal(new CatchUpProgress(null, CannotFinish: false), _replica.CatchUpProgress);

        Receive(Other, Truncated());
        _replica.Tick(_nowMs, _effects);

        Assert.True(_replica.CatchUpProgress!.CannotFinish);
    }

    [Theory]
    [InlineData(0, 40_000L)]
    [InlineData(200, null)]
    public void Progress_AfterTenSeconds_EstimatesTheRestOrCannotFinish(long written, long? remainingMs)
    {
        Beat();
        _replica.Tick(_nowMs, _effects);
        _nowMs = 10_000;
        Receive(Leader, Page(1, 200) with { DecidedTo = new(Gap + written) });

        _replica.Tick(_nowMs, _effects);

        Assert.Equal(new CatchUpProgress(remainingMs, CannotFinish: remainingMs is null), _replica.CatchUpProgress);
    }

    [Fact]
    public void Install_AfterUnloadWithAnOlderSnapshot_KeepsWaitingForANewerOne()
    {
        Receive(Leader, Page(1, 10));
        _replica.Unload(new(100), _nowMs, _effects);

        _replica.Install(SnapshotOf(9), _nowMs, _effects);
        Assert.Null(_replica.Machine);

        _replica.Install(SnapshotOf(100), _nowMs, _effects);
        Assert.Equal(new(100), _replica.Machine!.Applied);
    }

    [Theory]
    [InlineData(false, 0, false)]
    [InlineData(false, 100, false)]
    [InlineData(false, 101, true)]
    [InlineData(true, 0, false)]
    [InlineData(true, 101, true)]
    public void Fetched_OfferArrivesAfterTheInstall_StartsACopyOnlyForAMissingSlot(bool isRebuilding, long asked, bool copies)
    {
        var damaged = PersistedState.Empty with { DecidedTo = new(Gap), DamagedSnapshot = new(50) };
        var replica = new Replica(Self, new(), isRebuilding ? damaged : PersistedState.Empty, null, seed: 1);
        Assert.Equal(Leader, Offer(replica, asked: 0));
        replica.Install(SnapshotOf(100), _nowMs, _effects);

        var source = Offer(replica, asked);

        Assert.Equal(isRebuilding, replica.IsRebuilding);
        Assert.Equal(copies ? Leader : null, source);
    }

    [Fact]
    public void SnapshotSaved_AnotherNodeCopiesTheOldOne_TruncatesOnlyWhatThatNodeHasFetched()
    {
        _replica.RetainLog(Other, Slot.Zero, _nowMs);
        SaveAfter(1, 10);
        SaveAfter(11, 20);
        Assert.Equal(Slot.Zero, TruncatedTo);

        Receive(Other, new Fetch(new(12)));
        _replica.Tick(_nowMs, _effects);

        Assert.Equal(new(10), TruncatedTo);
    }

    [Theory]
    [InlineData(10, 120_001, false)]
    [InlineData(10, 0, true)]
    [InlineData(200, 0, false)]
    public void SnapshotSaved_ReaderIsGoneOrDiskIsFullOrLogIsTooLarge_Truncates(long slots, long laterMs, bool isDiskFull)
    {
        _replica.RetainLog(Other, Slot.Zero, _nowMs);
        (_nowMs, _replica.Disk.IsFull) = (laterMs, isDiskFull);

        SaveAfter(1, slots);

        Assert.Equal(new(slots), TruncatedTo);
    }

    private static Fetched Truncated() => new([], new(Gap), SnapshotNeeded: true, Leader, Ballot);

    private static Fetched Page(long first, long last) => new(
        [.. Enumerable.Range((int)first, (int)(last - first + 1))
            .Select(slot => new AcceptedEntry(new(slot), Ballot, Batch(Nop())))],
        new(Gap), SnapshotNeeded: false, Leader, Ballot);

    private static StoreSnapshot SnapshotOf(int slot)
    {
        var machine = NewMachine();
        for (var i = 0; i < slot; i++)
        {
            machine.ApplyOne(Nop());
        }

        return SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(new(slot)), [new(new(1), new([Leader, Other]))]));
    }

    private void CopyFrom(NodeId source, int slot)
    {
        Receive(source, Truncated());
        Assert.Equal(source, _effects.SnapshotFrom);
        _replica.Install(SnapshotOf(slot), _nowMs, _effects);
    }

    /// <summary>Answers a fetch with the offer of a snapshot, and returns the source of the copy that this starts.</summary>
    private NodeId? Offer(Replica replica, long asked)
    {
        _effects.Clear();
        var reply = replica.WithoutOutdatedOffer(new(Leader, new Fetch(new(asked))), Truncated());
        replica.Receive(Leader, reply, _nowMs, _effects);
        return _effects.SnapshotFrom;
    }

    private void SaveAfter(long first, long last)
    {
        Receive(Leader, Page(first, last));
        _replica.SnapshotSaved(new(last), _nowMs, _effects);
    }

    private List<Outgoing> Beat() => Receive(Leader, new Heartbeat(Ballot, new(Gap), new(1), 0, 0));

    /// <summary>Delivers a message, and returns the fetches that it causes.</summary>
    private List<Outgoing> Receive(NodeId from, Message message)
    {
        _effects.Clear();
        Assert.IsNotType<InvalidMessage>(_replica.Receive(from, message, _nowMs, _effects));
        return _effects.Messages.FindAll(sent => sent.Message is Fetch);
    }
}
