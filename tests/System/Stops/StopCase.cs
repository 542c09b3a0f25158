namespace Orleans.Doozer.SystemTests.Stops;

/// <summary>The kind of process that runs the job, the sender and the collector.</summary>
internal enum WorkerHost
{
    StorageSilo,
    RoutingSilo,
    OrleansClient,
    PlainClient,
}

/// <summary>The ways in which a stop can go wrong.</summary>
[Flags]
internal enum Losses
{
    None = 0,
    States = 1,
    Items = 2,
    Runs = 4,
    Exits = 8,
}

/// <summary>One row of the table: a cluster, a process with workers, and how they stop.</summary>
/// <param name="Name">The name for <c>--only</c>.</param>
/// <param name="Host">The process with the workers.</param>
/// <param name="Order">Its order of registration, in which <c>orleans</c> stands for the silo or the client.</param>
internal sealed record StopCase(string Name, WorkerHost Host, string Order)
{
    public const double Infinite = -1;
    public const int GrainsPerSilo = 20;
    public const int Items = 10;

    public int StorageSilos { get; init; } = 1;

    /// <summary>Gets whether all processes stop together. Otherwise only the workers' process stops.</summary>
    public bool AllStop { get; init; }

    /// <summary>Gets the seconds between the signal and each program's call of <c>StopAsync</c>.</summary>
    public double Delay { get; init; }

    /// <summary>Gets the seconds that the job and the sender need to finish.</summary>
    public double Work { get; init; }

    /// <summary>Gets the seconds that the collector needs to stop. Every other silo has a collector too.</summary>
    public double Collecting { get; init; }

    /// <summary>Gets the seconds that each grain works before it saves its state.</summary>
    public double Deactivation { get; init; }

    /// <summary>Gets whether the sender continues until the collector closes its queue.</summary>
    public bool SenderDrains { get; init; }

    /// <summary>Gets the <c>ShutdownTimeout</c> in seconds.</summary>
    public double Timeout { get; init; } = 30;

    /// <summary>Gets the <c>ShutdownTimeout</c> of the other silos, if it differs.</summary>
    public double? OthersTimeout { get; init; }

    /// <summary>Gets the seconds after which a supervisor kills the processes that have not exited.</summary>
    public double? KillAfter { get; init; }

    /// <summary>Gets whether the workers' process runs the last release.</summary>
    public bool HostIsReleased { get; init; }

    /// <summary>Gets whether the other silos run the last release.</summary>
    public bool OthersAreReleased { get; init; }

    /// <summary>Gets what the stop may lose. It may lose more than a release only if that is <see cref="Accepted"/>.</summary>
    public Losses MayLose { get; init; }

    /// <summary>Gets of which of those losses the row may have more than a release, and why.</summary>
    public (Losses Losses, string Reason) Accepted { get; init; }
}
