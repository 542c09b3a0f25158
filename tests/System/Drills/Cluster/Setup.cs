namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The size and the settings of a drill's cluster, whichever host runs it.</summary>
internal sealed record Setup
{
    public int Nodes { get; init; } = 3;

    /// <summary>Gets the number of routing silos in a run that has any.</summary>
    public int RoutingSilos { get; init; } = 1;

    public int OrleansClients { get; init; }

    /// <summary>Gets whether each member has a network namespace, which faults of the network need.</summary>
    public bool HasNetwork { get; init; }

    /// <summary>Gets the heap limit of each storage node, or null for none.</summary>
    public int? HeapMiB { get; init; }

    /// <summary>Gets the settings with which each member begins.</summary>
    public NodePlan Node { get; init; } = new();

    public string Doozerd { get; init; } = Programs.Doozerd;
}
