using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>One run: a phase with faults, then a phase without new faults in which everything must converge.</summary>
internal sealed class World
{
    private static readonly TimeSpan AuditInterval = TimeSpan.FromMilliseconds(250);

    // A dead process's lease, a message delayed by 20 s and a request timeout can follow one another.
    private static readonly TimeSpan ConvergenceLimit = TimeSpan.FromSeconds(90);
    private readonly TextWriter? _trace;
    private readonly IDictionary<string, long> _totals;
    private string? _failure;
    private TimeSpan? _healedAt;

    public World(int seed, TextWriter? trace, IDictionary<string, long> totals)
    {
        (Random, _trace, _totals) = (new(seed), trace, totals);
        History = Pick(8, 30, 1000);
        Network = new(this);
        Nodes = [.. ((string[])["A", "B", "C"]).Select(name => new Node(this, NodeId.Parse(name)))];
        (Locks, Watches, Jobs) = (new(this), new(this), new(this));
        Log = new(this);
        Deployment = new(this);
    }

    public Random Random { get; }

    public Scheduler Scheduler { get; } = new();

    public TimeSpan Now => Scheduler.Now;

    /// <summary>How many revisions the nodes keep.</summary>
    public int History { get; }

    public Network Network { get; }

    public Node[] Nodes { get; }

    public Deployment Deployment { get; }

    public DecidedLog Log { get; }

    public LockCheck Locks { get; }

    public WatchCheck Watches { get; }

    public JobCheck Jobs { get; }

    public bool IsHealed => _healedAt is not null;

    /// <summary>Runs to the end; returns the first violation, or null.</summary>
    public string? Run()
    {
        Scheduler.After(TimeSpan.Zero, () =>
        {
            Scheduler.SeedSharedRandom(Random);
            Array.ForEach(Nodes, node => node.Start());
            Deployment.Start();
            new Nemesis(this).Start(Seconds(5, 25), healed: () => _healedAt = Now);
            Audit();
        });
        Scheduler.Run();
        return _failure;
    }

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

    public void Fail(string violation)
    {
        _failure ??= $"at {Now.TotalSeconds:0.000} s: {violation}";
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
            Fail($"unexpected {exception}");
        }
    }

    private void Audit()
    {
        Locks.Audit();
        if (_healedAt is { } healedAt)
        {
            var pending = Deployment.FindPending() ?? Locks.FindPending() ?? Watches.FindPending() ?? Jobs.FindPending();
            if (pending is null)
            {
                Count("virtual seconds", (long)Now.TotalSeconds);
                Deployment.KillAll();
                Locks.ReleaseAll();
                Scheduler.Stop();
            }
            else if (Now - healedAt > ConvergenceLimit)
            {
                Fail($"{ConvergenceLimit.TotalSeconds} s after the last fault, {pending}");
            }
        }

        Scheduler.After(AuditInterval, Audit);
    }
}
