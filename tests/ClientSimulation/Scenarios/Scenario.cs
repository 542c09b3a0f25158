using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.ClientSimulation;

internal enum ScenarioName
{
    Mixed,
    PartitionedHolder,
    LostProbe,
    LostQuorum,
    Connection,
    PinnedRoutes,
    SlowLink,
    JobStaleClock,
    JobFailover,
    JobDaylightSaving,
    JobBalance,
    JobBurst,
    JobRetry,
    Recipes,
    Operator,
    Handover,
    BusyWatch,
    UnreliablePush,
    Minority,
    Semaphore,
    SemaphoreCost,
    Commands,
}

/// <summary>The workload and the faults of a run. Every check applies to every scenario.</summary>
internal abstract class Scenario
{
    /// <summary>The wall clock time at which the run starts.</summary>
    public virtual DateTimeOffset Epoch => new(2026, 6, 1, 12, 0, 3, TimeSpan.Zero);

    /// <summary>Whether the real nodes run.</summary>
    public virtual bool UsesNodes => true;

    public virtual int NodeCount => 3;

    /// <summary>The nodes' timers. Heartbeats are four times rarer than the default, as they would dominate a run.</summary>
    public virtual ConsensusTimes Times => new() { HeartbeatMs = 300, ElectionMinMs = 700, ElectionMaxMs = 1200 };

    /// <summary>The numbers of revisions that the nodes may keep. Each run picks one.</summary>
    public virtual int[] Histories => [8, 30, 1000];

    /// <summary>The factor on the usual latency of messages and of calls to directory grains.</summary>
    public virtual double LatencyFactor => 1;

    /// <summary>
    /// The time from the last fault to convergence. A dead process's lease, a message delayed by 20 s and a request timeout can
    /// follow one another.
    /// </summary>
    public virtual TimeSpan ConvergenceLimit => TimeSpan.FromSeconds(90);

    public static Scenario Create(ScenarioName name, World world) => name switch
    {
        ScenarioName.Mixed => new MixedScenario(world),
        ScenarioName.PartitionedHolder => new PartitionedHolderScenario(world),
        ScenarioName.LostProbe => new LostProbeScenario(world),
        ScenarioName.BusyWatch => new BusyWatchScenario(world),
        ScenarioName.UnreliablePush => new UnreliablePushScenario(world),
        ScenarioName.LostQuorum => new LostQuorumScenario(world),
        ScenarioName.Connection => new ConnectionScenario(world),
        ScenarioName.PinnedRoutes => new PinnedRoutesScenario(world),
        ScenarioName.SlowLink => new SlowLinkScenario(world),
        ScenarioName.JobStaleClock => new JobStaleClockScenario(world),
        ScenarioName.JobFailover => new JobFailoverScenario(world),
        ScenarioName.JobDaylightSaving => new JobDaylightSavingScenario(world),
        ScenarioName.JobBalance => new JobBalanceScenario(world),
        ScenarioName.JobBurst => new JobBurstScenario(world),
        ScenarioName.JobRetry => new JobRetryScenario(world),
        ScenarioName.Recipes => new RecipeScenario(world),
        ScenarioName.Operator => new OperatorScenario(world),
        ScenarioName.Handover => new HandoverScenario(world),
        ScenarioName.Minority => new MinorityScenario(world),
        ScenarioName.Semaphore => new SemaphoreScenario(world),
        ScenarioName.SemaphoreCost => new SemaphoreCostScenario(world),
        ScenarioName.Commands => new CommandScenario(world),
        _ => throw new ArgumentOutOfRangeException(nameof(name)),
    };

    /// <summary>Returns whether the application processes receive pushed pages as over Orleans, or else as over TCP.</summary>
    public virtual bool PushesOverOrleans(int seed) => int.IsOddInteger(seed);

    /// <summary>Starts the application processes, and schedules the faults and the call of <see cref="World.Heal"/>.</summary>
    public abstract void Start();

    /// <summary>Returns what the workload has not completed yet, or null.</summary>
    public virtual string? FindPending() => null;

    /// <summary>Checks the totals of a run that has converged.</summary>
    public virtual void Verify()
    {
    }
}
