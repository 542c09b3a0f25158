using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <content>Overwrites removed data as the journal does: after the truncation is durable, slowly, and until a crash.</content>
internal sealed partial class SimNode
{
    private int _lifeOfLastSnapshot = -1;

    /// <summary>Gets the slot up to which the disk has no trace of the log or of an older snapshot.</summary>
    public Slot ErasedTo { get; private set; }

    private void Erase(TruncateWrite truncation)
    {
        SimFailure.Require(
            truncation.TruncatedTo <= Disk.SnapshotSlot,
            "erasure", $"node {Index} erases up to slot {truncation.TruncatedTo}, which its snapshot does not cover");
        if (_world.InjectedBug == InjectedBug.ErasureNotResumed && _lifeOfLastSnapshot != Life)
        {
            return;
        }

        var life = Life;
        Disk.WhenDurable(0, () => _world.Queue.After(_random.Between(1_000, 1_000_000), () =>
        {
            if (life == Life && IsUp)
            {
                ErasedTo = Slot.Max(ErasedTo, truncation.TruncatedTo);
            }
        }));
    }
}
