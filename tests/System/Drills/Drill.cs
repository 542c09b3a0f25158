namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Something that the engine does or checks. It throws to fail the drill.</summary>
internal delegate Task Step(DrillRun run);

/// <summary>A row of hosts, workloads, faults and checks, which <see cref="DrillEngine"/> runs.</summary>
/// <param name="Name">The command. A space separates it from its parent command.</param>
/// <param name="Description">The command's help.</param>
internal sealed record Drill(string Name, string Description)
{
    /// <summary>Gets the hosts and features among which the seed chooses.</summary>
    public Hosts Hosts { get; init; } = Hosts.Any;

    /// <summary>Gets the features that every run has.</summary>
    public Hosts Required { get; init; }

    public Setup Setup { get; init; } = new();

    public IReadOnlyList<Workload> Workloads { get; init; } = [];

    /// <summary>Gets the faults, of which each round applies one.</summary>
    public IReadOnlyList<Fault> Faults { get; init; } = [];

    public FaultOrder Order { get; init; } = Sequence.InTurn;

    /// <summary>Gets the condition that ends the rounds, or null to pass through the faults once.</summary>
    public Predicate<DrillRun>? IsDone { get; init; }

    /// <summary>Gets the step that starts the cluster, before the workloads start.</summary>
    public Step Start { get; init; } = Recover.StartAllAsync;

    /// <summary>Gets the step before each fault.</summary>
    public Step Rest { get; init; } = Hold.None;

    /// <summary>Gets the wait after each fault.</summary>
    public Step Recovery { get; init; } = Recover.Within(TestTimes.Hang);

    /// <summary>Gets the checks that follow the workloads' own in each round.</summary>
    public IReadOnlyList<Step> Checks { get; init; } = [];

    /// <summary>Gets the checks after the workloads have finished.</summary>
    public IReadOnlyList<Step> FinalChecks { get; init; } = [];

    /// <summary>Gets a drill that follows on a new cluster, or null.</summary>
    public Drill? Next { get; init; }

    /// <summary>Gets the seed, or null for a random one.</summary>
    public int? Seed { get; init; }
}
