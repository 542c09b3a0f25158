namespace Orleans.Doozer.Operations.Health;

/// <summary>Detects two independent copies of a store in one cluster, which earlier versions could create.</summary>
internal static class StoreCopies
{
    internal const string Remedy =
        "Stop the applications, and save each copy with 'doozer dump' at its leader. Then stop all nodes of the wrong copy, "
        + "usually the one in memory, and start them without their data while the others run.";

    /// <summary>Describes two leaders that share no voter, or returns null if there are none.</summary>
    /// <remarks>A deposed leader steps down long before all of its voters can have been replaced.</remarks>
    internal static string? Describe(ClusterState state)
    {
        List<NodeState> leaders = [.. state.Nodes.Where(node => node.Report is { Joined: true } own && own.Leader == node.Id)];
        IEnumerable<string> descriptions =
            from one in leaders
            from other in leaders
            where one != other && !one.Report!.Voters.Intersect(other.Report!.Voters).Any()
            select $"{NameOf(one)} and {NameOf(other)} lead separate copies of the store";
        return descriptions.FirstOrDefault();

        string NameOf(NodeState node) => state.NameOf(node) + (node.IsInMemory ? " (in memory)" : "");
    }
}
