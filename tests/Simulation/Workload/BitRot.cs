using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Damages decided data on any number of nodes, as long as the disks together still hold one intact copy of everything. The
/// liveness check then requires that every node repairs itself.
/// </summary>
internal sealed class BitRot(World world, DeterministicRandom random)
{
    /// <summary>Gets whether no remaining node has a damaged disk.</summary>
    public bool IsRepaired => Disks.All(disk => disk.LatentDamage is null);

    private IEnumerable<Disk> Disks => world.Nodes.Where(node => !node.Gone).Select(node => node.Disk);

    /// <summary>Damages a node's disk, whether it runs or not, and returns whether that was possible.</summary>
    public bool TryDamage(SimNode node)
    {
        if (node.Gone || !node.Disk.TryDamageDecided(IsRepairable))
        {
            return false;
        }

        world.Trace.Add("rot", node.Index, detail: $"{node.Disk.LatentDamage}");
        Scrub(node);
        return true;
    }

    private void Scrub(SimNode node) => world.Queue.After(random.Between(100_000, 3_000_000), () =>
    {
        if (node.Disk.LatentDamage is { } damage)
        {
            node.ReportDamage(damage);
            Scrub(node);
        }
    });

    private bool IsRepairable()
    {
        var snapshots = Disks.Where(disk => disk.Snapshot is not null && !disk.IsSnapshotBad).ToList();
        if (snapshots.Count == 0)
        {
            return false;
        }

        var reached = snapshots.Max(disk => disk.SnapshotSlot);
        while (Disks.Any(disk => disk.HasIntactEntry(reached.Next)))
        {
            reached = reached.Next;
        }

        return Disks.All(disk => disk.LastDecided <= reached);
    }
}
