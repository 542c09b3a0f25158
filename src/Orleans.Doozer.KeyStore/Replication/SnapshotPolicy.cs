using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides when the next base snapshot is due: once it would free as much of the log as <see cref="ReplicaOptions"/> specifies,
/// with 25% jitter. All nodes apply the same log, so without jitter they would write snapshots at the same time, and every
/// majority would have to wait for a busy disk.
/// </summary>
internal sealed class SnapshotPolicy(ReplicaOptions options, DeterministicRandom random)
{
    private const long MinCompactionBytes = 256 << 10;

    private double _jitter = NextJitter(random);

    /// <summary>Determines whether a snapshot is due.</summary>
    public bool IsDue(StateMachine machine) =>
        machine.SnapshotCandidate - machine.BaseSlot >= _jitter * options.SnapshotSlots
        || machine.RevisionsToFree >= _jitter * Math.Max(options.SnapshotRevisions, machine.Current.FileCount / 2)
        || machine.BytesToFree >= _jitter * Math.Max(options.SnapshotBytes, machine.Current.SizeBytes / 2);

    /// <summary>Determines whether a snapshot of the newest state fits, and frees enough space to be worth its writes.</summary>
    public static bool CanCompact(StateMachine machine, DiskRoom room)
    {
        var bytes = machine.SnapshotBytes;
        return bytes <= room.MaxSnapshotBytes && machine.JournalBytes - bytes >= Math.Max(MinCompactionBytes, bytes / 8);
    }

    /// <summary>Records that a snapshot was requested, and draws new jitter for the next one.</summary>
    public void Begin() => _jitter = NextJitter(random);

    private static double NextJitter(DeterministicRandom random) => random.Between(750, 1250) / 1000.0;
}
