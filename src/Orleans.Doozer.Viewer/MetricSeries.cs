using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;
using Orleans.Doozer.Runtime;

namespace Orleans.Doozer.Viewer;

/// <summary>Fits the metrics to the heap. OpenTelemetry allocates 2,000 series for each instrument, 10 MiB in total.</summary>
internal static class MetricSeries
{
    // Apart from the access tokens' instruments, the largest have one series for each store.
    private const int SmallHeapLimit = 256;

    /// <summary>Returns an instrument's limit, or null for the default.</summary>
    public static MetricStreamConfiguration? Limit(Instrument instrument) =>
        MemoryBudget.CoversPooledBuffers || instrument.Name.StartsWith("doozer.token.", StringComparison.Ordinal)
            ? null
            : new() { CardinalityLimit = SmallHeapLimit };
}
