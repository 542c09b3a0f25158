using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Orleans.Doozer;

/// <summary>Emits request traces and durations, following OpenTelemetry's semantic conventions for databases.</summary>
internal static class Telemetry
{
    /// <summary>The name of the meter and of the activity source.</summary>
    public const string Name = "Orleans.Doozer.Client";

    private const string System = "doozer";
    private const string ErrorType = "error.type";
    private static readonly ActivitySource Source = new(Name);
    private static readonly Meter Meter = new(Name);
    private static readonly Histogram<double> Duration = Meter.CreateHistogram<double>(
        "db.client.operation.duration",
        "s",
        "Duration of requests to the store, including retries.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    /// <summary>Gets whether the metric or the activity source has a listener.</summary>
    public static bool IsEnabled => Duration.Enabled || Source.HasListeners();

    /// <summary>Runs and records a request. <paramref name="operation"/> is the method's name, such as <c>GetAsync</c>.</summary>
    public static async Task<T> MeasureAsync<T>(string operation, string store, Func<Task<T>> request)
    {
        var name = operation.EndsWith("Async", StringComparison.Ordinal) ? operation[..^5] : operation;
        var tags = new TagList { { "db.system.name", System }, { "db.operation.name", name }, { "db.namespace", store } };
        using var activity = BackgroundWork.IsCurrent
            ? null
            : Source.StartActivity(ActivityKind.Client, tags: tags, name: $"{name} {store}");
        var started = Stopwatch.GetTimestamp();
        try
        {
            return await request().ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            tags.Add(ErrorType, NameOf(exception));
            activity?.SetFailed(exception);
            throw;
        }
        finally
        {
            Duration.Record(Stopwatch.GetElapsedTime(started).TotalSeconds, tags);
        }
    }

    public static void SetFailed(this Activity activity, Exception exception) =>
        activity.SetTag(ErrorType, NameOf(exception)).SetStatus(ActivityStatusCode.Error, exception.Message);

    private static string? NameOf(Exception exception) =>
        exception is DoozerException refusal ? refusal.Code.ToString() : exception.GetType().FullName;
}
