using CsCheck;

namespace Orleans.Doozer.Testing;

/// <summary>The real state of a node, of which an observer sees only a part.</summary>
public enum NodeCondition
{
    Healthy,
    SlowDisk,
    LowMemory,

    /// <summary>The node works, but the observer cannot reach it.</summary>
    Hidden,
    DiskFull,
    DiskDamaged,
    DiskHung,
    Broken,
    Down,
}

/// <summary>A model that predicts which requests succeed, for the tests of everything that reports a cluster's health.</summary>
/// <param name="Nodes">The voters, and then one healthy follower.</param>
public sealed record ClusterCondition(IReadOnlyList<NodeCondition> Nodes)
{
    /// <summary>Gets a generator of clusters with one to five voters.</summary>
    public static Gen<ClusterCondition> Any { get; } = Gen
        .Frequency((1, Gen.Const(NodeCondition.Healthy)), (4, Gen.Enum<NodeCondition>()))
        .Array[1, 5]
        .Select(voters => new ClusterCondition([.. voters, NodeCondition.Healthy]));

    public int Voters => Nodes.Count - 1;

    /// <summary>Gets the index of the leader, or null. A leader stays for as long as a majority answers its heartbeats.</summary>
    public int? Leader =>
        Reads ? Enumerable.Range(0, Voters).Cast<int?>().FirstOrDefault(node => Votes(Nodes[node!.Value])) : null;

    /// <summary>Gets whether a linearizable read succeeds, which needs no disk.</summary>
    public bool Reads => HasMajority(node => node is not (NodeCondition.Broken or NodeCondition.Down));

    /// <summary>Gets whether deletes and locks succeed.</summary>
    public bool Coordinates => HasMajority(Votes);

    public bool Writes => Coordinates && Nodes[Leader!.Value] != NodeCondition.LowMemory;

    /// <summary>
    /// Gets whether a read can succeed without showing that hidden nodes run. An observer may then report an outage that does not
    /// exist, but never the reverse.
    /// </summary>
    public bool IsAmbiguous => Nodes.Contains(NodeCondition.Hidden)
        && Nodes.Any(node => node is NodeCondition.DiskFull or NodeCondition.DiskDamaged or NodeCondition.DiskHung);

    public override string ToString() => string.Join(", ", Nodes);

    private static bool Votes(NodeCondition node) => node <= NodeCondition.Hidden;

    private bool HasMajority(Func<NodeCondition, bool> counts) => Nodes.Take(Voters).Count(counts) > Voters / 2;
}
