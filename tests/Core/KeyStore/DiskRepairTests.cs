using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class DiskRepairTests
{
    [Theory]
    [InlineData(5, 9)]
    [InlineData(9, 5)]
    public void Repair_OfTwoEntries_NeedsASavedSnapshotThatCoversBoth(long first, long second)
    {
        var repair = new DiskRepair(Slot.Zero);
        repair.OnDamaged(new(new(first), IsSnapshot: false), Slot.Zero);
        repair.OnDamaged(new(new(second), IsSnapshot: false), Slot.Zero);

        Assert.False(repair.OnSnapshotSaved(new(8)));
        Assert.Equal(new Slot(9), repair.TakeDueSnapshot(applied: new(9), nowMs: 0));
        repair.OnSnapshotFailed();
        Assert.Equal(new Slot(9), repair.TakeDueSnapshot(applied: new(9), nowMs: 1_000));
        Assert.True(repair.OnSnapshotSaved(new(9)));
    }
}
