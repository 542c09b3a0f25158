namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>A step of a round, which adds rows to the table.</summary>
/// <param name="Name">Its name for the option <c>--only</c>.</param>
/// <param name="RunAsync">Measures and records the rows.</param>
internal sealed record Phase(string Name, Func<Round, Task> RunAsync)
{
    // Idle threads and processors wake slowly, so a watch is comparable only with writes at the same rate.
    private const int WatchRate = 100;

    /// <summary>Gets all phases in running order. Throughput precedes latency, because it also warms up servers with a JIT. The
    /// light phases let the servers settle before <c>idle</c>. Phases that damage the cluster come last.</summary>
    public static IReadOnlyList<Phase> All { get; } =
    [
        Reading("startup", round => round.RecordStartup()) with { IsCold = true },
        Reading("memory", round => round.RecordMemory("RSS of a node at start")) with { IsCold = true },
        Load("cold-write", new("Write, 1 client, first seconds", Workload.Write, 1) { Length = 1.5 }) with { IsCold = true },
        Load("writes", new("Writes, 256 clients", Workload.Write, 256) { WarmUp = 0.5, Length = 1.5 }),
        Optional("write-cost", new("Writes, 256 clients, with their cost", Workload.Write, 256) { Length = 2.5, HasCpu = true }),
        Load("reads", new("Linearizable reads, 256 clients", Workload.Read, 256) { WarmUp = 0.25 }),
        Plain("plain-writes", new("Writes, 256 plain Go clients", Workload.PlainWrite, 256) { WarmUp = 0.5, Length = 1.5 }),
        Plain("plain-reads", new("Linearizable reads, 256 plain Go clients", Workload.PlainRead, 256) { WarmUp = 0.25 }),
        Load("locks", new("Lock and unlock, 64 clients", Workload.Lock, 64) { WarmUp = 0.5 }),
        Optional("hot-lock", new("Lock and unlock, 16 contenders", Workload.Lock, 16) { WarmUp = 0.5, Options = ["--hot"] }),
        Reading("loaded-memory", round => round.RecordMemory("RSS of a node after the load")),
        Load("orleans-writes", new("Writes over Orleans, 256 clients", Workload.OrleansWrite, 256) { WarmUp = 1 }),
        Load("lock", new("Lock and unlock, 1 client", Workload.Lock, 1) { WarmUp = 0.5 }),
        Load("write", new("Write, 1 client", Workload.Write, 1) { HasCpu = true }),
        Load("follower-write", new("Write, 1 client at a follower", Workload.Write, 1) { Target = Target.Followers }),
        Load("orleans-write", new("Write over Orleans, 1 client", Workload.OrleansWrite, 1) { WarmUp = 1 }),
        Load("read", new("Linearizable read, 1 client", Workload.Read, 1)),
        Optional("paced-reads", new("Linearizable reads, 8 clients, 60/s", Workload.Read, 8) { Options = ["--rate", 60] }),
        Load("paced-write", new("Write, 1 client, 100/s", Workload.Write, 1) { Options = ["--rate", WatchRate] }),
        new("watch", round => round.MeasureWatchesAsync("Watch latency, 1 watch", watches: 1, WatchRate)),
        new("follower-watch", round => round.MeasureWatchesAsync(
            "Watch latency, 1 watch at a follower", watches: 1, WatchRate, isApart: true)),
        new("fan-out", round => round.MeasureWatchesAsync("Watch latency, 1,000 watches", watches: 1000, writesPerSecond: 10))
        {
            IsOptional = true,
        },
        Load(
            "rare-write",
            new("Write, one every 0.5 s", Workload.Write, 1) { Length = 3, Options = ["--rate", 2], HasP99 = false }),
        new("sustained", round => round.MeasureMemoryAsync(new("Sustained writes, 256 clients", Workload.Write, 256) { Length = 10 }))
        {
            IsOptional = true,
        },
        new("idle", round => round.MeasureIdleCpuAsync(length: 2.5)),
        new("idle-watches", round => round.MeasureBesideIdleWatchesAsync(
            new("Writes beside 100,000 idle watches", Workload.Write, 256) { WarmUp = 0.5, Length = 1.5 }, watches: 100_000))
        {
            IsOptional = true,
        },
        new("large", round => round.MeasureLargeStoreAsync(
            "A million keys",
            new("Overwrites of a million keys", Workload.Write, 256) { Keys = 1_000_000, Length = 22.5, HasLongest = true }))
        {
            IsOptional = true,
        },
        new("pause", round => round.MeasureFailoverAsync(
            "Write outage while the leader is paused", leader => leader.Signal("STOP"), leader => leader.Signal("CONT"))),
        new("failover", round => round.MeasureFailoverAsync("Write outage after kill -9 of the leader", leader => leader.Kill())),
    ];

    /// <summary>Gets whether the phase runs before the system's warm-up.</summary>
    public bool IsCold { get; init; }

    /// <summary>Gets whether the phase runs only when <c>--only</c> names it.</summary>
    public bool IsOptional { get; init; }

    /// <summary>Gets whether Doozer's load comes from the Go program too.</summary>
    public bool UsesGoClient { get; init; }

    private static Phase Load(string name, LoadPlan plan) => new(name, round => round.MeasureAsync(plan));

    private static Phase Optional(string name, LoadPlan plan) => Load(name, plan) with { IsOptional = true };

    private static Phase Plain(string name, LoadPlan plan) => Optional(name, plan) with { UsesGoClient = true };

    private static Phase Reading(string name, Action<Round> read) => new(name, round =>
    {
        read(round);
        return Task.CompletedTask;
    });
}

/// <summary>A closed-loop load and the rows that it yields.</summary>
internal sealed record LoadPlan(string Title, Workload Workload, int Clients)
{
    /// <summary>Gets the unmeasured time, in multiples of <see cref="ComparisonSettings.Unit"/>.</summary>
    public double WarmUp { get; init; }

    /// <summary>Gets the measured time, in the same unit.</summary>
    public double Length { get; init; } = 1;

    public Target Target { get; init; }

    /// <summary>Gets the size of the key space.</summary>
    public int Keys { get; init; } = Round.Keys;

    /// <summary>Gets whether to record the longest request.</summary>
    public bool HasLongest { get; init; }

    /// <summary>Gets additional arguments of the load program.</summary>
    public object[] Options { get; init; } = [];

    /// <summary>Gets whether the load has enough requests for a p99.</summary>
    public bool HasP99 { get; init; } = true;

    /// <summary>Gets whether to record the servers' CPU time per request. This requires a plan without a warm-up.</summary>
    public bool HasCpu { get; init; }
}

/// <summary>The nodes that a load connects to.</summary>
internal enum Target
{
    /// <summary>All nodes in turn, starting with the leader.</summary>
    All,
    Followers,
}
