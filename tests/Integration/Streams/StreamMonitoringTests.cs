using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Configuration;
using Orleans.Doozer.Integration.Tests;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Observes queues that no silo reads.</summary>
[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamMonitoringTests : IsolatedStoreTest
{
    private static readonly byte[] Event = [1];
    private readonly FakeTimeProvider _time = new(Noon);
    private readonly string _provider = $"unread-{Guid.NewGuid()}";

    private string Root => $"/orleans-stream/shop/{_provider}";

    [Fact]
    public async Task HealthCheck_EventIsOldOrHasFailed_IsDegraded()
    {
        using var host = Build(Store.Client);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(host)).Status);
        var queued = await Store.Client.Transaction().Append($"{Root}/7", Event).CommitAsync();
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(host)).Status);

        _time.SetUtcNow(queued.Time!.Value.AddSeconds(61));
        var old = await CheckAsync(host);
        await Store.Client.Transaction()
            .Delete(DoozerWrite.AppendedPath($"{Root}/7", queued.Revision)).Set($"{Root}/failed/7/1", Event).CommitAsync();
        var failed = await CheckAsync(host);

        Assert.Equal((HealthStatus.Degraded, HealthStatus.Degraded), (old.Status, failed.Status));
        Assert.Contains("61 s", old.Description);
        Assert.Contains("1 failed", failed.Description);
    }

    [Fact]
    public async Task DelayedBatch_NoSiloMovesIt_CountsOnlyFromItsDueTime()
    {
        using var host = Build(Store.Client);
        using var meter = new BacklogMeter(host.Services, NullLogger<BacklogMeter>.Instance);
        var due = (await Store.Client.GetTimeAsync()).AddDays(1);
        await Store.Client.Transaction().Append(DelayedBatches.DirectoryOf(Root, 4, due), Event).CommitAsync();

        _time.SetUtcNow(due);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(host)).Status);
        _time.SetUtcNow(due.AddSeconds(61));
        var overdue = await CheckAsync(host);
        await meter.SampleAsync(default);

        Assert.Equal(HealthStatus.Degraded, overdue.Status);
        Assert.Contains(FailureHints.OverdueRemedy, overdue.Description);
        Assert.Equal([("doozer.stream.age", 4, 61.0)], Observe().Where(value => value.Value != 0));
    }

    [Fact]
    public async Task Gauges_QueuesHaveOldAndFailedEvents_ReportEachQueue()
    {
        using var host = Build(Store.Client);
        using var meter = new BacklogMeter(host.Services, NullLogger<BacklogMeter>.Instance);
        var first = await Store.Client.Transaction().Append($"{Root}/3", Event).Set($"{Root}/failed/5/1", Event).CommitAsync();
        await Store.AdvanceTimeAsync(TimeSpan.FromSeconds(30));
        await Store.Client.Transaction().Append($"{Root}/3", Event).CommitAsync();
        _time.SetUtcNow(first.Time!.Value.AddSeconds(90));

        await meter.SampleAsync(default);

        var values = Observe();
        Assert.Equal(24, values.Count);
        Assert.Equal(
            [("doozer.stream.age", 3, 90.0), ("doozer.stream.failed", 5, 1.0), ("doozer.stream.queued", 3, 2.0)],
            values.Where(value => value.Value != 0).Order());
    }

    [Fact]
    public async Task Backlog_StoreStopsAnswering_IsUnknown()
    {
        var connection = Store.Connect(TestCluster.UseLongTimeouts);
        using var host = Build(connection.Client);
        using var meter = new BacklogMeter(host.Services, NullLogger<BacklogMeter>.Instance);
        await meter.SampleAsync(default);
        Assert.NotEmpty(Observe());

        connection.Partition();
        var sample = meter.SampleAsync(default);
        var check = CheckAsync(host);
        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(5));
                return sample.IsCompleted && check.IsCompleted;
            },
            "the reads time out");

        Assert.Empty(Observe());
        Assert.Equal(HealthStatus.Degraded, (await check).Status);
        connection.Heal();
    }

    [Fact]
    public async Task Reader_DeliversAndThenIdles_RecordsNoSpansAndWritesNothingMore()
    {
        var spans = new ConcurrentQueue<string>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Orleans.Doozer.Client",
            Sample = (ref options) =>
            {
                // This is a parent-based sampler that creates no activity.
                var isRecorded = options.Parent == default || options.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded);
                if (options.Name.EndsWith(" traced", StringComparison.Ordinal))
                {
                    spans.Enqueue($"{options.Name} {isRecorded}");
                }

                return ActivitySamplingResult.None;
            },
        };
        ActivitySource.AddActivityListener(listener);
        await using var application = new StreamApplication
        {
            Configure = options => options.ConfigureNode = (_, node) => node.Stores.Add("traced"),
            AddToSilo = silo => silo.AddDoozerStreams(StreamApplication.Provider, streams => streams.Store = "traced"),
            AddToClient = client => client.AddDoozerStreams(StreamApplication.Provider, streams => streams.Store = "traced"),
        };
        await application.StartAsync();
        var store = application.Cluster.Node(0).GetStore("traced");

        await application.PublishAsync(["key"], [0]);
        await application.ExpectAsync(["key"], [0]);
        await Wait.UntilAsync(() => !Enumerable.Range(0, 8).Any(IsQueued), "the file is deleted");
        var revision = store.Current.Revision;
        var reads = spans.Count;
        await Wait.UntilAsync(() => spans.Count >= reads + StreamFiles.QueueCount, "each idle queue was read again");

        Assert.Equal(revision, store.Current.Revision);
        Assert.Equal(["Commit traced True"], spans.Where(span => span.EndsWith("True", StringComparison.Ordinal)));

        bool IsQueued(int queue) => store.Current.Stat($"{StreamApplication.Root}/{queue}").Exists;
    }

    private static async Task<HealthReportEntry> CheckAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["doozer-streams"];

    // The silo is never started.
    private IHost Build(IDoozer client) => Integration.Tests.Embedding.ApplicationSilo.Build(silo =>
    {
        silo.Services.AddSingleton(client).AddKeyedSingleton<TimeProvider>(DoozerClock.ServiceKey, _time);
        silo.Configure<ClusterOptions>(ids => ids.ServiceId = "shop").AddDoozerStreams(_provider)
            .AddDoozerGrainStorage("PubSubStore");
        silo.Services.AddHealthChecks().AddDoozerStreams();
    });

    private List<(string Name, int Queue, double Value)> Observe()
    {
        var values = new List<(string, int, double)>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == "Orleans.Doozer.Streaming")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) =>
        {
            if (_provider.Equals(tags[0].Value))
            {
                values.Add((instrument.Name, (int)tags[1].Value!, value));
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }
}
