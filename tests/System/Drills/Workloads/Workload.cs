namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>A load on the cluster, with the checks of its results. The engine calls its methods in the order below.</summary>
internal abstract class Workload
{
    protected DrillRun Run { get; private set; } = null!;

    protected DrillCluster Cluster => Run.Cluster;

    /// <summary>Binds the workload to a run, and returns whether it takes part.</summary>
    public bool Attach(DrillRun run)
    {
        Run = run;
        return Prepare();
    }

    /// <summary>Begins the load, after the cluster has started.</summary>
    public virtual Task StartAsync() => Task.CompletedTask;

    /// <summary>Runs before each fault.</summary>
    public virtual Task BeginRoundAsync() => Task.CompletedTask;

    /// <summary>Determines whether the load has made progress since a time. Silos have recovered only once it has.</summary>
    public virtual bool HasResumed(long since) => true;

    /// <summary>Runs after each recovery.</summary>
    public virtual Task CheckRoundAsync() => Task.CompletedTask;

    /// <summary>
    /// Ends the load, runs its last checks, and returns its summary. It fails if the load never reached the situation that it
    /// checks.
    /// </summary>
    public abstract Task<string> FinishAsync();

    /// <summary>Changes the members' plans before they start. Returns false if this cluster lacks what the load needs.</summary>
    protected virtual bool Prepare() => true;
}
