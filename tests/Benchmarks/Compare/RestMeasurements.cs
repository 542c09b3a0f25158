using System.Diagnostics;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>Nodes to which nobody speaks, and then only now and then.</summary>
internal static class RestMeasurements
{
    private const double WritesPerSecond = 10;
    private const double RareWritesPerSecond = 1.3;      // whole seconds would meet what the load prints
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Observed = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Written = TimeSpan.FromSeconds(10);

    public static async Task RunAsync(Bench bench, CancellationToken cancellationToken)
    {
        await Task.Delay(Settling, cancellationToken);
        var processes = bench.Running.Processes;
        var (meter, machine, started) = (new UsageMeter(processes.Select(process => (process.Name, process.Id))), new MachineMeter(), Stopwatch.GetTimestamp());
        await Task.Delay(Observed, cancellationToken);
        var elapsed = Stopwatch.GetElapsedTime(started);
        var (busy, usage) = (machine.Stop(elapsed), meter.Stop(elapsed));
        if (usage.Count < processes.Count)
        {
            throw new UsageException($"only {usage.Count} of {processes.Count} nodes still run");
        }

        var protocol = bench.Running.Protocols[0];
        bench.Add(protocol, Measures.RestProcessor, usage.Average(node => node.Cores) * 1000, Math.Max(0, busy - usage.Sum(node => node.Cores)));
        bench.Add(protocol, Measures.RestMemory, processes.Average(process => UsageMeter.ReadShareOfMemoryMb(process.Id)));
        bench.Add(protocol, Measures.RestResidentMemory, usage.Average(node => node.MemoryMb));
        await bench.Lasting(Written).MeasureAsync(
            new LoadPlan(Workload.Put, 1, 1000, Rate: WritesPerSecond),
            result => [(Measures.RestWriteP50, result.Latency.P50), (Measures.RestWriteP90, result.Latency.P90)],
            cancellationToken);
        await bench.Lasting(Written).MeasureAsync(
            new LoadPlan(Workload.Put, 1, 1000, Rate: RareWritesPerSecond),
            result => [(Measures.RareWriteP50, result.Latency.P50), (Measures.RareWriteP90, result.Latency.P90)],
            cancellationToken);
    }
}

/// <summary>The first seconds after three nodes serve; the load is just started too.</summary>
internal static class StartMeasurements
{
    /// <summary>How long nodes and load count as cold.</summary>
    public static readonly TimeSpan First = TimeSpan.FromSeconds(4);

    /// <summary>Of one client.</summary>
    /// <param name="door">The number of a protocol; each is measured with nodes of its own, since they would be warm for the second.</param>
    public static Func<Bench, CancellationToken, Task> OneClient(int door) =>
        (bench, cancellationToken) => MeasureAsync(bench, door, 1, First, result => [(Measures.FirstWritesP50, result.Latency.P50)], cancellationToken);

    /// <summary>Of many clients.</summary>
    /// <param name="door">As above.</param>
    public static Func<Bench, CancellationToken, Task> ManyClients(int door) =>
        (bench, cancellationToken) => MeasureAsync(bench, door, 256, 2 * First, result => [(Measures.FirstWrites, result.OperationsPerSecond)], cancellationToken);

    private static Task MeasureAsync(
        Bench bench, int door, int clients, TimeSpan duration, Func<LoadResult, IEnumerable<(string, double)>> read, CancellationToken cancellationToken) =>
        bench.Running.Protocols.ElementAtOrDefault(door) is not { } protocol ? Task.CompletedTask
            : bench.Lasting(duration, TimeSpan.Zero).MeasureAsync(new LoadPlan(Workload.Put, clients, 1000), read, cancellationToken, protocol);
}
