using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Orleans.Doozer.Client.Tests;

public sealed class TelemetryTests
{
    [Fact]
    public async Task Requests_WithAListener_AreMeasuredWithTheirOutcome()
    {
        var measured = new ConcurrentQueue<string>();
        using var meters = new MeterListener { InstrumentPublished = (instrument, listener) => Listen(instrument, listener) };
        meters.SetMeasurementEventCallback<double>((_, _, tags, _) => measured.Enqueue(Describe(tags.ToArray())));
        meters.Start();
        var spans = new ConcurrentQueue<string>();
        using var traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Telemetry.Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = span => spans.Enqueue($"{span.DisplayName} {span.Status}"),
        };
        ActivitySource.AddActivityListener(traces);
        var store = FakeStore.Create().Store;
        var client = store.CreateClient(new VirtualTime(), new() { Store = "telemetry" });

        await client.GetAsync("/a");
        store.OnGet = request => new(new(DoozerErrorCode.IsDirectory, null, new(5), 7), null);
        await Assert.ThrowsAsync<DoozerException>(() => client.GetAsync("/a"));

        // Other tests use the same meter.
        Assert.Equal(["Get ", "Get IsDirectory"], measured.Where(each => each.StartsWith("telemetry ", StringComparison.Ordinal)).Select(each => each[10..]));
        Assert.Equal(["Get telemetry Unset", "Get telemetry Error"], spans.Where(span => span.Contains("telemetry", StringComparison.Ordinal)));

        static void Listen(Instrument instrument, MeterListener listener)
        {
            if (instrument is { Meter.Name: Telemetry.Name, Name: "db.client.operation.duration" })
            {
                // These are the buckets of OpenTelemetry's semantic conventions for databases.
                Assert.Equal([0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10], ((Histogram<double>)instrument).Advice?.HistogramBucketBoundaries);
                listener.EnableMeasurementEvents(instrument);
            }
        }

        static string Describe(KeyValuePair<string, object?>[] tags)
        {
            object? Tag(string name) => tags.FirstOrDefault(tag => tag.Key == name).Value;
            return $"{Tag("db.namespace")} {Tag("db.operation.name")} {Tag("error.type")}";
        }
    }

    /// <summary>Without advice, the default buckets suit requests measured in milliseconds.</summary>
    [Fact]
    public void JobDuration_WithAnyListener_AdvisesBucketsFromSecondsToHours()
    {
        var buckets = new ConcurrentQueue<IReadOnlyList<double>?>();
        using var meters = new MeterListener
        {
            InstrumentPublished = (instrument, _) =>
            {
                if (instrument is Histogram<double> { Name: "doozer.job.duration" } duration)
                {
                    buckets.Enqueue(duration.Advice?.HistogramBucketBoundaries);
                }
            },
        };
        meters.Start();

        using var meter = new JobMeter(() => []);

        Assert.NotEmpty(buckets);
        Assert.All(buckets, bounds =>
        {
            Assert.NotNull(bounds);
            Assert.Equal(0.1, bounds[0]);
            Assert.Contains(3600, bounds);
            Assert.Equal(bounds.Order(), bounds);
        });
    }
}
