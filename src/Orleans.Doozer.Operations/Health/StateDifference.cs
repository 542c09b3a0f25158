using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Operations.Health;

/// <summary>A slot after which the replicas of a store have different checksums.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Nodes">The IDs of the nodes that differ from most others, or of all compared nodes if there is a tie.</param>
/// <param name="IsTie">Whether no checksum is the most frequent, so that the wrong node is unknown.</param>
internal sealed record StateDifference(long Slot, IReadOnlyList<string> Nodes, bool IsTie)
{
    /// <summary>Compares one report of each node, and returns null if they agree. Older nodes report no checksums.</summary>
    internal static StateDifference? Find(IEnumerable<StatusReport> reports)
    {
        // The slot that the most nodes report is the least likely to give a tie.
        var disputed = reports
            .SelectMany(report => report.Checksums, (report, entry) => new Sample(report.Node, entry.Key, entry.Value))
            .GroupBy(sample => sample.Slot)
            .Where(slot => slot.Any(sample => sample.Sum != slot.First().Sum))
            .OrderByDescending(slot => slot.Count()).ThenByDescending(slot => slot.Key)
            .FirstOrDefault();
        if (disputed is null)
        {
            return null;
        }

        var sides = disputed.GroupBy(sample => sample.Sum).OrderByDescending(side => side.Count()).ToList();
        bool isTie = sides[0].Count() == sides[1].Count();
        var differing = disputed.Where(sample => isTie || sample.Sum != sides[0].Key);
        return new(disputed.Key, [.. differing.Select(sample => sample.Node)], isTie);
    }

    /// <summary>Describes the difference and its remedy.</summary>
    internal string Describe(ClusterState state)
    {
        string names = string.Join(" and ", state.Nodes.Where(node => Nodes.Contains(node.Id)).Select(state.NameOf));
        if (IsTie)
        {
            return $"The state of store '{state.Store}' differs between {names} after slot {Slot}, and no majority shows which "
                + "is right. Save each copy with 'doozer dump', and compare them.";
        }

        return $"The state of store '{state.Store}' on {names} differs from that of the other nodes after slot {Slot}. "
            + "Restart each such node, and replace it if the difference remains.";
    }

    private sealed record Sample(string Node, long Slot, long Sum);
}
