using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>One run: a phase with faults, then a phase without new faults in which everything must converge.</summary>
internal sealed class World
{
    private static readonly TimeSpan AuditInterval = TimeSpan.FromMilliseconds(250);
    private readonly Scenario _scenario;
    private readonly TextWriter? _trace;
    private readonly IDictionary<string, long> _totals;
    private DateTimeOffset _epoch;
    private string? _failure;
    private TimeSpan? _deadline;

    public World(int seed, ScenarioName scenario, InjectedBug bug, TextWriter? trace, IDictionary<string, long> totals)
    {
        (Seed, Random, Bug, _trace, _totals) = (seed, new(seed), bug, trace, totals);
        _scenario = Scenario.Create(scenario, this);
        _epoch = _scenario.Epoch;
        History = Pick<int>(_scenario.Histories);
        Network = new(this);
        Nodes = [.. "ABCDE".Take(_scenario.NodeCount).Select(name => new Node(this, NodeId.Parse($"{name}")))];
        (Locks, Watches, Jobs, Claims) = (new(this), new(this), new(this), new(this));
        Retries = new(this);
        Turns = new(this);
        States = new(this);
        Log = new(this);
    }

    public int Seed { get; }

    public InjectedBug Bug { get; }

    public Random Random { get; }

    public Scheduler Scheduler { get; } = new();

    public TimeSpan Now => Scheduler.Now;

    /// <summary>The time that a correct wall clock shows.</summary>
    public DateTimeOffset WallTime => _epoch + Now;

    /// <summary>How many revisions the nodes keep.</summary>
    public int History { get; }

    public ConsensusTimes Times => _scenario.Times;

    public bool PushesOverOrleans => _scenario.PushesOverOrleans(Seed);

    public Network Network { get; }

    public Node[] Nodes { get; }

    /// <summary>All application processes that were started, including those that have exited.</summary>
    public List<AppProcess> Processes { get; } = [];

    public DecidedLog Log { get; }

    public LockCheck Locks { get; }

    public WatchCheck Watches { get; }

    public StateCheck States { get; }

    public JobCheck Jobs { get; }

    public ClaimCheck Claims { get; }

    public RetryCheck Retries { get; }

    public TurnCheck Turns { get; }

    /// <summary>The wall clock time at which the faults ended, or null while they continue.</summary>
    public DateTimeOffset? HealedAt { get; private set; }

    /// <summary>The last time at which a fault of a node may have affected the clients.</summary>
    public TimeSpan LastClusterFault =>
        Network is { Partitioned: null, Minority.Count: 0 } ? Nodes.Max(node => node.Process.Machine.LastFault) : Now;

    /// <summary>Runs to the end; returns the first violation, or null.</summary>
    public string? Run()
    {
        Scheduler.After(TimeSpan.Zero, () =>
        {
            Scheduler.SeedSharedRandom(Random);
            Array.ForEach(_scenario.UsesNodes ? Nodes : [], node => node.Start());
            _scenario.Start();
            Audit();
        });
        Scheduler.Run();
        return _failure;
    }

    /// <summary>Starts an application process, optionally with a wall clock that is a day off and clocks that drift.</summary>
    public AppProcess Launch(DoozerClientOptions options, bool hasClockSkew = false)
    {
        var machine = new Machine(this, $"app{Processes.Count + 1}")
        {
            WallClockOffset = TimeSpan.FromDays(hasClockSkew ? Random.Next(-1, 2) : 0),
            ClockRate = hasClockSkew ? 1 + ((Random.NextDouble() - 0.5) / 2000) : 1,
        };
        Processes.Add(new(this, machine, options, new(Bug)));
        return Processes[^1];
    }

    /// <summary>Ends the phase with faults. One node may stay partitioned.</summary>
    public void Heal()
    {
        Network.Trouble = 0;
        Note($"faults end; partitioned: {Network.Partitioned?.Id}");
        (HealedAt, _deadline) = (WallTime, Now + _scenario.ConvergenceLimit);
    }

    /// <summary>Advances every wall clock, but no monotonic clock, as if all machines had been suspended together.</summary>
    public void SkipTo(DateTimeOffset time)
    {
        Note($"skip to {time:s}");
        _epoch = time - Now;
    }

    /// <summary>Returns the latency of a message without a fault.</summary>
    public TimeSpan Latency(double least, double most) => Seconds(least, most) * _scenario.LatencyFactor;

    public bool Chance(double probability) => probability > 0 && Random.NextDouble() < probability;

    public T Pick<T>(params ReadOnlySpan<T> choices) => choices[Random.Next(choices.Length)];

    public TimeSpan Seconds(double least, double most) => TimeSpan.FromSeconds(least + ((most - least) * Random.NextDouble()));

    public void Count(string what, long number = 1) =>
        _totals[what] = (_totals.TryGetValue(what, out var sum) ? sum : 0) + number;

    public void Note(string text)
    {
        _trace?.WriteLine($"{Now.TotalSeconds,8:0.000} {text}");
        foreach (var character in text)
        {
            Scheduler.Mix(character);
        }
    }

    /// <summary>Fails the run. <paramref name="source"/> names the check or component that found the violation.</summary>
    public void Fail(string source, string violation)
    {
        _failure ??= $"in {source} at {Now.TotalSeconds:0.000} s: {violation}";
        Scheduler.Stop();
    }

    /// <summary>Fails the run if a task of the workload throws.</summary>
    public async Task GuardAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception exception)
        {
            Fail(nameof(AppProcess), $"unexpected {exception}");
        }
    }

    private void Audit()
    {
        Locks.Audit();
        if (_deadline is not null)
        {
            CheckConvergence();
        }

        Scheduler.After(AuditInterval, Audit);
    }

    private void CheckConvergence()
    {
        (string Source, Func<string?> FindPending)[] conditions =
        [
            (nameof(TurnCheck), Turns.FindPending),
            (nameof(Scenario), _scenario.FindPending),
            (nameof(LockCheck), Locks.FindPending),
            (nameof(WatchCheck), Watches.FindPending),
            (nameof(StateCheck), States.FindPending),
            (nameof(JobCheck), Jobs.FindPending),
        ];
        foreach (var (source, findPending) in conditions)
        {
            if (findPending() is not { } pending)
            {
                continue;
            }

            if (Now > _deadline)
            {
                Fail(source, $"{_scenario.ConvergenceLimit.TotalSeconds} s after the last fault, {pending}");
            }

            return;
        }

        _scenario.Verify();
        Count("virtual seconds", (long)Now.TotalSeconds);
        Processes.ForEach(process => process.Machine.Kill());
        Locks.ReleaseAll();
        Scheduler.Stop();
    }
}
