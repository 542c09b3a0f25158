namespace Orleans.Doozer.SystemTests.Network;

/// <summary>A network partition: the blocked directions between nodes and the resulting sides.</summary>
/// <param name="Name">The name used in the output.</param>
/// <param name="Directions">The blocked directions.</param>
/// <param name="Majority">The nodes that form a majority. Empty if no side is large enough.</param>
/// <param name="Minority">The remaining nodes, which must not answer any request during the partition.</param>
internal sealed record Partition(string Name, IReadOnlyList<(int From, int To)> Directions, IReadOnlyList<int> Majority, IReadOnlyList<int> Minority)
{
    /// <summary>Isolates one node in both directions.</summary>
    public static Partition Off(string name, int node, int nodes) => new(name, [.. To(node, nodes), .. From(node, nodes)], Others(node, nodes), [node]);

    /// <summary>Blocks all traffic to one node.</summary>
    public static Partition Deaf(string name, int node, int nodes) => new(name, [.. To(node, nodes)], Others(node, nodes), [node]);

    /// <summary>Blocks all traffic from one node.</summary>
    public static Partition Mute(string name, int node, int nodes) => new(name, [.. From(node, nodes)], Others(node, nodes), [node]);

    /// <summary>Splits the nodes into isolated groups, none of which is a majority.</summary>
    public static Partition Split(string name, params IReadOnlyList<int>[] groups)
    {
        var lost = from one in groups from other in groups where one != other from sender in one from receiver in other select (sender, receiver);
        return new(name, [.. lost], [], [.. groups.SelectMany(group => group)]);
    }

    private static IReadOnlyList<int> Others(int node, int nodes) => [.. Enumerable.Range(0, nodes).Where(other => other != node)];

    private static IEnumerable<(int From, int To)> To(int node, int nodes) => Others(node, nodes).Select(other => (other, node));

    private static IEnumerable<(int From, int To)> From(int node, int nodes) => Others(node, nodes).Select(other => (node, other));
}
