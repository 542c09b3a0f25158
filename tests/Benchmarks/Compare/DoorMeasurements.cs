namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>The doors of the library beside each other: each load on new nodes, in its first seconds and when it is warm.</summary>
internal static class DoorMeasurements
{
    private const int Keys = 1000;
    private const int Doors = 2;
    private static readonly int[] Callers = [1, 64, 256];
    private static readonly (Workload Workload, string Name)[] Loads = [(Workload.Put, "writes"), (Workload.LinearizableGet, "reads"), (Workload.Lock, "locks")];

    public static IEnumerable<Func<Bench, CancellationToken, Task>> Parts =>
        from load in Loads
        from callers in Callers
        from door in Enumerable.Range(0, Doors)
        select Part(new LoadPlan(load.Workload, callers, Keys), $"{load.Name} of {callers} callers", door);

    private static Func<Bench, CancellationToken, Task> Part(LoadPlan plan, string name, int number) => async (bench, cancellationToken) =>
    {
        if (bench.Running.Doors.ElementAtOrDefault(number) is { } door)
        {
            await bench.Lasting(StartMeasurements.First, TimeSpan.Zero).MeasureAsync(plan, result => Read($"{name}, cold", result), cancellationToken, door);
            await bench.MeasureAsync(plan, result => Read($"{name}, warm", result), cancellationToken, door);
        }
    };

    private static (string, double)[] Read(string name, LoadResult result) => [($"{name}, ops/s", result.OperationsPerSecond), ($"{name}, p50 ms", result.Latency.P50)];
}
