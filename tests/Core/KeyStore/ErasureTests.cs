using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests when a replica replaces and erases its log after a purge.</summary>
public sealed class ErasureTests
{
    private const long MinuteMs = 60_000;
    private const long HourMs = 60 * MinuteMs;
    private static readonly NodeId[] Voters = [NodeId.Parse("A"), NodeId.Parse("B"), NodeId.Parse("C")];
    private static readonly Ballot Ballot = new(1, NodeId.Parse("LEADER"));
    private readonly Effects _effects = new();

    [Fact]
    public void Purge_OnEachVoter_MakesTheirSnapshotsDueInTurn()
    {
        var minutes = Voters.Select(voter =>
        {
            var replica = Create(voter);
            Purge(replica, 0);
            return Enumerable.Range(0, 10).First(minute => TakeSnapshot(replica, minute * MinuteMs) is not null);
        });

        Assert.Distinct(minutes);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-24 * HourMs)]
    public void Purge_SoonAfterAnother_WaitsForAnHourEvenIfTheClockWasSetBack(long jumpMs)
    {
        var replica = Create(Voters[0]);
        Purge(replica, 0);
        replica.SnapshotSaved(TakeSnapshot(replica, 0)!.Value, 0, _effects);

        Purge(replica, jumpMs);
        Purge(replica, jumpMs + MinuteMs);

        Assert.Null(TakeSnapshot(replica, jumpMs + HourMs - 1));
        Assert.Equal(replica.Applied, TakeSnapshot(replica, jumpMs + HourMs));
        replica.SnapshotSaved(replica.Applied, 0, _effects);
        Assert.Null(TakeSnapshot(replica, 5 * HourMs));
    }

    [Fact]
    public void Snapshot_Fails_IsRepeatedAfterAPause()
    {
        var replica = Create(Voters[0]);
        Purge(replica, 0);
        Assert.NotNull(TakeSnapshot(replica, 0));

        replica.SnapshotFailed();

        Assert.Null(TakeSnapshot(replica, 1));
        Assert.NotNull(TakeSnapshot(replica, 5 * MinuteMs));
    }

    [Fact]
    public void Erasure_APeerCopiesTheOldSnapshot_WaitsForTheTruncation()
    {
        var replica = Create(Voters[0]);
        replica.RetainLog(Voters[1], Slot.Zero, 0);
        Purge(replica, 0);
        replica.SnapshotSaved(TakeSnapshot(replica, 0)!.Value, 0, _effects);
        replica.WallMs = MinuteMs;
        replica.Tick(0, _effects);
        Assert.False(Erases());

        replica.Tick(5 * MinuteMs, _effects);

        Assert.True(Erases());
    }

    [Theory]
    [InlineData(MinuteMs)]
    [InlineData(-HourMs)]
    public void Erasure_APeerMayLag_KeepsTheLogForAMinuteUnlessTheClockIsSetBack(long wallMs)
    {
        var replica = Create(Voters[0]);
        Purge(replica, 0);
        replica.SnapshotSaved(TakeSnapshot(replica, 0)!.Value, 0, _effects);
        replica.WallMs = MinuteMs - 1;
        replica.Tick(0, _effects);
        Assert.Empty(_effects.Writes.OfType<TruncateWrite>());

        replica.WallMs = wallMs;
        replica.Tick(0, _effects);

        Assert.True(Erases());
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(5, false)]
    [InlineData(6, false)]
    public void Purge_ASnapshotIsSaved_IsCoveredUnlessThatIsOlderThanTheRequestedOne(long saved, bool isStillNeeded)
    {
        var policy = new ErasurePolicy(new());
        policy.OnSnapshotRequested(new(5), lastPurge: new(9), wallMs: 0);

        policy.OnSnapshotSaved(new(saved));

        Assert.Equal(isStillNeeded, policy.NeedsSnapshot(new(9)));
        Assert.True(policy.NeedsSnapshot(new(10)));
    }

    [Fact]
    public void Purge_LongAfterAnother_MakesTheSnapshotsDueInTurnAgain()
    {
        var policy = new ErasurePolicy(new());
        Assert.False(policy.IsSnapshotDue(rank: 1, wallMs: 0));
        policy.OnSnapshotRequested(new(5), lastPurge: new(9), MinuteMs);
        policy.OnSnapshotSaved(new(5));

        Assert.False(policy.IsSnapshotDue(rank: 1, 5 * HourMs));
        Assert.True(policy.IsSnapshotDue(rank: 1, (5 * HourMs) + MinuteMs));
    }

    [Fact]
    public void Erasure_TwoSnapshotsWaitForTheTruncation_HappensOnceAfterTheLater()
    {
        var policy = new ErasurePolicy(new());
        foreach (var slot in (long[])[5, 8])
        {
            policy.OnSnapshotRequested(new(slot), lastPurge: new(slot), wallMs: 0);
            policy.OnSnapshotSaved(new(slot));
        }

        Assert.Equal([false, true, false], ((long[])[7, 8, 9]).Select(slot => policy.TakeErasure(new(slot))));
    }

    [Theory]
    [InlineData(ControlPaths.PurgedVersions, true)]
    [InlineData("/other", false)]
    public void Erasure_NodeRestartsFromASnapshot_IsRepeatedIfThatFollowsAPurge(string written, bool isRepeated)
    {
        var machine = NewMachine();
        machine.Apply(Set(written, "/a"));
        var policy = new ErasurePolicy(new());

        policy.OnRestored(SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(machine.Applied), [])));

        Assert.Equal(isRepeated, policy.TakeErasure(machine.Applied));
    }

    private static Replica Create(NodeId self)
    {
        var chunks = SnapshotCodec.Encode(NewMachine().CaptureAt(Slot.Zero), [new(new(1), new(Voters))]);
        return new(self, new(), PersistedState.Empty, SnapshotCodec.Decode(chunks), seed: 1);
    }

    private bool Erases() => _effects.Writes.Exists(write => write is TruncateWrite { Erases: true });

    private void Purge(Replica replica, long wallMs)
    {
        var slot = replica.Applied.Next;
        var batch = Batch(Set(ControlPaths.PurgedVersions, "/a"));
        replica.WallMs = wallMs;
        replica.Receive(
            Ballot.Node, new Fetched([new(slot, Ballot, batch)], slot, SnapshotNeeded: false, Ballot.Node, Ballot), 0, _effects);
        Assert.Equal(slot, replica.Applied);
    }

    private Slot? TakeSnapshot(Replica replica, long wallMs)
    {
        replica.WallMs = wallMs;
        replica.Tick(0, _effects);
        var slot = _effects.SnapshotDue?.State.Slot;
        _effects.Clear();
        return slot;
    }
}
