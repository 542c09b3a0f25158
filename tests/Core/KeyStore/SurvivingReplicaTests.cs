using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>
/// Tests how much of its log the last surviving node keeps. Each slot from 3 on sets the file named after it; the base snapshot
/// covers the earlier slots.
/// </summary>
public sealed class SurvivingReplicaTests
{
    [Theory]
    [InlineData("3 4 5", 5, "/3 /4 /5", 7)]
    [InlineData("3 4 5", 3, "/3 /4 /5", 5)]
    [InlineData("3 5 6", 3, "/3", 5)]
    [InlineData("4", 2, "", 4)]
    [InlineData("1 2 3", 3, "/3", 5)]
    [InlineData("", 0, "", 4)]
    public void Replay_Log_IsKeptUpToTheFirstSlotThatIsMissing(string log, long decidedTo, string kept, long decided)
    {
        var machine = NewMachine();
        machine.Apply(Set("/old"), Set("/ctl/access/shop", "key"), Set("/ctl/name", "local"));
        machine.Apply(Set("/old", "new"));
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(new(2)), []));
        var ballot = Ballot.Zero.NextFor(NodeId.Parse("LOST"));
        var entries = log.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(slot => new AcceptedEntry(new(long.Parse(slot, null)), ballot, Batch(Set($"/{slot}")))).ToList();

        var (store, known) = SurvivingReplica.Replay(snapshot, new(ballot, Slot.Zero, new(decidedTo), entries));

        Assert.Equal(kept, string.Join(' ', store.Walk(Glob.Parse("/?")).Select(file => file.Path)));
        Assert.Equal(decided, known.Value);

        // Access rules are carried over, so that the operator need not recreate them during a recovery.
        var refounded = Backup.CreateSuccessor(store, 1_797_000_000_000_000, [], "/ctl/access").View;
        Assert.Equal("key", refounded.Get("/ctl/access/shop").Value.Text());
        Assert.False(refounded.Get("/ctl/name").Revision.IsFile);
    }
}
