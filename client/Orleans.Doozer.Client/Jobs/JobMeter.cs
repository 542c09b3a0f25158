using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Orleans.Doozer;

/// <summary>Tells OpenTelemetry how long runs take, how they end, and how late jobs are.</summary>
internal sealed class JobMeter : IDisposable
{
    private const string Job = "doozer.job.name";
    private readonly Meter _meter = new(Telemetry.Name);
    private readonly Histogram<double> _duration;

    public JobMeter(Func<IEnumerable<(string Job, TimeSpan Delay)>> findLate)
    {
        _duration = _meter.CreateHistogram<double>(
            "doozer.job.duration",
            "s",
            "Duration of job runs in this process.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.1, 0.5, 1, 5, 10, 30, 60, 300, 900, 1800, 3600, 7200] });
        _meter.CreateObservableGauge(
            "doozer.job.delay",
            () => findLate().Select(late => new Measurement<double>(late.Delay.TotalSeconds, new KeyValuePair<string, object?>(Job, late.Job))),
            "s",
            "Time for which a due job has not started.");
    }

    /// <summary>A run has ended.</summary>
    /// <param name="job">Of which job.</param>
    /// <param name="time">How long it took.</param>
    /// <param name="error">The type of its exception; null when it did not fail.</param>
    public void Ended(string job, TimeSpan time, string? error)
    {
        var tags = new TagList { { Job, job } };
        if (error is not null)
        {
            tags.Add("error.type", error);
        }

        _duration.Record(time.TotalSeconds, tags);
    }

    public void Dispose() => _meter.Dispose();
}
