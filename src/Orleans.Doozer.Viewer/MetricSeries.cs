using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;

namespace Orleans.Doozer.Viewer;

/// <summary>Fits the metrics to the node. OpenTelemetry would allocate 2,000 series for each instrument, over 10 MiB in total.</summary>
internal static class MetricSeries
{
    // This covers the labels that do not depend on the stores, such as outcomes and exception types.
    private const int FixedSeries = 128;

    // A store's capacity gets a series for each resource that has limited it.
    private const int SeriesPerStore = 3;

    private const string ClientMeter = "Orleans.Doozer.Client";

    /// <summary>Returns an instrument's limit, or null for the default.</summary>
    public static MetricStreamConfiguration? Limit(Instrument instrument, int stores)
    {
        // The numbers of an application's jobs and of access tokens are not known in advance.
        if (instrument.Meter.Name == ClientMeter || instrument.Name.StartsWith("doozer.token.", StringComparison.Ordinal))
        {
            return null;
        }

        return new() { CardinalityLimit = FixedSeries + (SeriesPerStore * stores) };
    }
}
