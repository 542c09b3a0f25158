using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Orleans.Doozer;

/// <summary>Publishes metrics for the duration and outcome of runs, and for the delay of late jobs.</summary>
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
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.1, 0.5, 1, 5, 10, 30, 60, 300, 900, 1800, 3600, 7200],
            });
        _meter.CreateObservableGauge(
            "doozer.job.delay",
            () => findLate().Select(
                late => new Measurement<double>(late.Delay.TotalSeconds, new KeyValuePair<string, object?>(Job, late.Job))),
            "s",
            "Time for which a due job has not started.");
    }

    /// <summary>Records a finished run. <paramref name="error"/> is the type of its error, or null if it succeeded.</summary>
    public void RecordRun(string job, TimeSpan time, string? error)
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
