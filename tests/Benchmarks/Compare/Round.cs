using System.Diagnostics;
using System.Globalization;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>Measures one cluster. Every system is measured by these same methods.</summary>
internal sealed class Round(
    string system, ICluster cluster, TimeSpan unit, Action<Sample> record, CancellationToken cancellationToken)
{
    /// <summary>The size of the key space. Each system creates these keys after its first write.</summary>
    public const int Keys = 1000;

    /// <summary>The number of clients that create the keys.</summary>
    public const int FillClients = 256;

    private const int MaxConnections = 16;
    private const int GapWriters = 8;
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan IdleCpuTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ReadingInterval = TimeSpan.FromMilliseconds(250);

    public void RecordStartup() => Record("Startup until the first write (s)", cluster.StartupTime.TotalSeconds);

    public void RecordMemory(string title) => Record($"{title} (MiB)", ReadMemory());

    /// <summary>Measures the memory of a settled node before a load, during the load's second half, and a minute later.</summary>
    public async Task MeasureMemoryAsync(LoadPlan plan)
    {
        await Task.Delay(SettlingTime, cancellationToken);
        RecordMemory("RSS of an idle node before the load");
        Record("Anonymous memory of an idle node before the load (MiB)", ReadAnonymousMemory());

        // The heap shrinks with each full collection, so one reading would depend on its timing.
        var readings = new List<(double Resident, double Anonymous)>();
        var load = MeasureAsync(plan);
        do
        {
            await Task.Delay(ReadingInterval, cancellationToken);
            readings.Add((ReadMemory(), ReadAnonymousMemory()));
        }
        while (!load.IsCompleted);
        await load;
        var secondHalf = readings[(readings.Count / 2)..];
        Record("RSS of a node under sustained load (MiB)", secondHalf.Average(reading => reading.Resident));
        Record("Anonymous memory of a node under sustained load (MiB)", secondHalf.Average(reading => reading.Anonymous));

        await Task.Delay(TimeSpan.FromMinutes(1) - IdleCpuTime, cancellationToken);
        await MeasureIdleCpuAsync(IdleCpuTime / unit);
        RecordMemory("RSS of a node a minute later");
        Record("Anonymous memory of a node a minute later (MiB)", ReadAnonymousMemory());
    }

    /// <summary>Exercises the server's JIT with many clients and with one, without recording anything.</summary>
    public async Task WarmUpAsync(TimeSpan duration)
    {
        LoadPlan[] plans = [new("", Workload.Write, 256), new("", Workload.Read, 256), new("", Workload.Write, 1)];
        foreach (var plan in plans)
        {
            await (await GetProgramAsync(plan))!
                .With("--warm-up", TimeSpan.Zero, "--duration", duration / plans.Length)
                .RunAsync(cancellationToken);
        }
    }

    public async Task MeasureAsync(LoadPlan plan)
    {
        if (await GetProgramAsync(plan) is not { } program)
        {
            return;
        }

        var cpuBefore = ReadCpuTime();
        var result = await program.With("--warm-up", unit * plan.WarmUp, "--duration", unit * plan.Length)
            .MeasureAsync(cancellationToken);
        var cpu = ReadCpuTime() - cpuBefore;
        if (result.Errors.Count > 0)
        {
            var errors = string.Join(", ", result.Errors.Select(error => $"{error.Value} times {error.Key}"));
            record(new Sample(system, plan.Title, 0, $"requests failed: {errors}"));
        }

        if (result.Operations == 0)
        {
            throw new UsageException("no request succeeded");
        }

        if (plan.Clients > 1)
        {
            Record($"{plan.Title}, per second", result.OperationsPerSecond);
        }

        RecordLatency(plan.Title, result.Latency, plan.HasP99);
        if (plan.HasLongest)
        {
            Record($"{plan.Title}, longest (ms)", result.Latency.Max);
        }

        if (plan.HasCpu)
        {
            Record($"{plan.Title}, CPU of all nodes per request (µs)", cpu.TotalMicroseconds / result.Operations);
        }
    }

    /// <summary>Measures the time from sending a write until each watch receives it.</summary>
    /// <param name="title">The title of the rows.</param>
    /// <param name="watches">The number of watches.</param>
    /// <param name="writesPerSecond">The rate of the writes, which go to the leader.</param>
    /// <param name="isApart">True if the watches begin at a follower, and not on the writer's connection.</param>
    public async Task MeasureWatchesAsync(string title, int watches, int writesPerSecond, bool isApart = false)
    {
        var connections = Math.Min(watches, MaxConnections);
        var result = await cluster.GetLoadProgram(Workload.WatchLatency, await ChooseNodesAsync(Target.All))!
            .With(isApart ? ["--conns", connections + 1, "--separate-writer"] : ["--conns", connections])
            .With("--streams", 1, "--watch-per-stream", watches)
            .With("--put-rate", writesPerSecond, "--put-total", Math.Max(1, (int)(unit.TotalSeconds * writesPerSecond)))
            .With("--val-size", Comparison.ValueSize)
            .MeasureAsync(cancellationToken);
        RecordLatency(title, result.Latency, hasP99: true);
    }

    public async Task MeasureBesideIdleWatchesAsync(LoadPlan plan, int watches)
    {
        if (cluster.GetLoadProgram(Workload.Hold, await ChooseNodesAsync(Target.All)) is { } hold)
        {
            await using var held = await hold.With("--watches", watches, "--conns", cluster.Processes.Count)
                .StartAsync(cancellationToken);
            await MeasureAsync(plan);
        }
    }

    /// <summary>Fills a large key space, overwrites it at random, and restarts all nodes.</summary>
    public async Task MeasureLargeStoreAsync(string title, LoadPlan overwrites)
    {
        await cluster.FillAsync(overwrites.Keys, cancellationToken);
        await MeasureAsync(overwrites);
        Record($"{title}, peak RSS (MiB)", cluster.Processes.Max(process => UsageMeter.ReadPeakMemoryMb(process.Id)));
        Record($"{title}, restart after kill -9 (s)", (await cluster.RestartAsync(cancellationToken)).TotalSeconds);
    }

    public async Task MeasureIdleCpuAsync(double length)
    {
        var (before, started) = (ReadCpuTime(), Stopwatch.GetTimestamp());
        await Task.Delay(unit * length, cancellationToken);
        var cores = (ReadCpuTime() - before) / Stopwatch.GetElapsedTime(started);
        Record("Idle CPU of a node (% of a core)", 100 * cores / cluster.Processes.Count);
    }

    /// <summary>Measures the longest time without an acknowledged write at the followers while the leader fails.</summary>
    public async Task MeasureFailoverAsync(string title, Action<ChildProcess> fail, Action<ChildProcess>? repair = null)
    {
        var nodes = await ChooseNodesAsync(Target.All);
        await using var writers = await cluster.GetLoadProgram(Workload.Gap, nodes[1..])!
            .With("--clients", GapWriters, "--conns", nodes.Length - 1)
            .StartAsync(cancellationToken);
        var leader = cluster.Processes[nodes[0]];
        fail(leader);
        try
        {
            var longest = await writers.AskAsync("failed", cancellationToken);
            Record($"{title} (ms)", double.Parse(longest, CultureInfo.InvariantCulture));
        }
        finally
        {
            repair?.Invoke(leader);
        }
    }

    private async Task<LoadProgram?> GetProgramAsync(LoadPlan plan)
    {
        // One Orleans client connects to every node.
        var connections = plan.Workload == Workload.OrleansWrite ? 1 : Math.Min(plan.Clients, MaxConnections);
        return cluster.GetLoadProgram(plan.Workload, await ChooseNodesAsync(plan.Target))?
            .With("--clients", plan.Clients, "--conns", connections, "--key-space-size", plan.Keys)
            .With("--val-size", Comparison.ValueSize).With(plan.Options);
    }

    // The leader comes first, so a single connection reaches it whichever node won the election.
    private async Task<int[]> ChooseNodesAsync(Target target)
    {
        var leader = await cluster.FindLeaderAsync(cancellationToken);
        var followers = Enumerable.Range(0, cluster.Processes.Count).Where(node => node != leader);
        return target == Target.Followers ? [.. followers] : [leader, .. followers];
    }

    private double ReadMemory() => cluster.Processes.Average(process => UsageMeter.ReadMemoryMb(process.Id));

    private double ReadAnonymousMemory() => cluster.Processes.Average(process => UsageMeter.ReadAnonymousMemoryMb(process.Id));

    private TimeSpan ReadCpuTime() =>
        cluster.Processes.Aggregate(TimeSpan.Zero, (sum, process) => sum + UsageMeter.ReadCpuTime(process.Id));

    private void RecordLatency(string title, Latency latency, bool hasP99)
    {
        Record($"{title}, p50 (ms)", latency.P50);
        if (hasP99)
        {
            Record($"{title}, p99 (ms)", latency.P99);
        }
    }

    private void Record(string measure, double value) => record(new Sample(system, measure, value));
}
