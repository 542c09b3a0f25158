using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Lets a node fall behind, or adds an empty one, behind links that are only somewhat faster than the steady writes. The node
/// must catch up in about the time that the bandwidth allows, and must be sent little more than it lacks.
/// </summary>
internal sealed class CatchUpTrial(World world, DeterministicRandom random)
{
    private const long StepUs = 100_000;
    private const long SettleUs = 30_000_000;
    private const long CaughtUpSlots = 4;

    // Until it has measured a round trip, a node may request its first page from each peer.
    private const int SparePages = 4;

    public void Run()
    {
        Await(SettleUs, "the nodes have caught up after the faults", () => FindLeader() is not null && Live().All(IsCaughtUp));
        var node = random.Chance(300) ? world.AddSpare() : FallBehind();
        var options = world.Options;
        var bandwidth = options.WriteBytesPerSecond * random.Between(170, 400) / 100;
        foreach (var other in Live().Where(other => other != node))
        {
            world.Network.Links.Limit(other.Index, node.Index, bandwidth);
        }

        var peers = Live().Where(other => other != node).ToList();
        var from = node.HasState ? node.Replica!.Applied : peers.Min(peer => peer.Disk.SnapshotSlot);

        // The snapshot after a purge or a lost value replaces the whole log, however long the history is.
        var needsSnapshot = !node.HasState || options.History < 1_000 || world.HasPurges || world.HasLostOldValues;
        var snapshotBytes = needsSnapshot ? world.Checker.Current.SizeBytes + (50L * options.Requests) + options.FetchBytes : 0;
        var gapBytes = snapshotBytes + world.Checker.LogBytesAfter(from) + (SparePages * options.FetchBytes);
        var sentBefore = world.Network.Links.PayloadTo(node.Index);
        world.Trace.Add("catch up", node.Index, detail: bandwidth);

        // The requests' headers, the small clients and the pauses between pages take some of the bandwidth.
        var spareBandwidth = bandwidth - (options.WriteBytesPerSecond * 13 / 10);
        Await(5_000_000 + (2 * gapBytes * 1_000_000 / spareBandwidth), $"node {node.Index} has caught up", () =>
        {
            var sent = world.Network.Links.PayloadTo(node.Index) - sentBefore;
            var needed = snapshotBytes + world.Checker.LogBytesAfter(from);
            SimFailure.Require(
                sent <= (needed * 5 / 4) + (SparePages * options.FetchBytes),
                "catch-up traffic", $"node {node.Index} was sent {sent} bytes, but lacked only {needed}");
            return IsCaughtUp(node);
        });
        world.Network.Links.RestoreAll();
    }

    private SimNode FallBehind()
    {
        var leader = FindLeader();
        var node = random.Pick(Live().Where(node => node != leader).ToList());
        node.Crash();
        world.Queue.RunUntil(world.Queue.NowUs + random.Between(2_000_000, 6_000_000));
        node.Restart();
        return node;
    }

    private bool IsCaughtUp(SimNode node) => node.HasState && world.Checker.Applied - node.Replica!.Applied <= CaughtUpSlots;

    private SimNode? FindLeader() => Live().FirstOrDefault(node => node.Replica!.IsLeading);

    private IEnumerable<SimNode> Live() => world.Nodes.Where(node => node.IsUp);

    private void Await(long boundUs, string what, Func<bool> holds)
    {
        var end = world.Queue.NowUs + boundUs;
        while (!holds())
        {
            SimFailure.Require(
                world.Queue.NowUs < end, "catch-up", $"timed out after {boundUs / 1_000_000} s waiting until {what}");
            world.Queue.RunUntil(world.Queue.NowUs + StepUs);
        }
    }
}
