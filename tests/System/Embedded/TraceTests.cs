using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Trace;
using Orleans.Doozer.Grains;
using Orleans.Doozer.SystemTests.Security;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests what three silos export with OpenTelemetry's default sampler. A listener sees the whole process.</summary>
[Collection(nameof(TraceTests))]
[CollectionDefinition(nameof(TraceTests), DisableParallelization = true)]
public sealed class TraceTests : IAsyncLifetime
{
    private const string Client = "Orleans.Doozer.Client";
    private static readonly ActivitySource Shop = new("shop");
    private readonly ScratchDirectory _root = new();
    private readonly ConcurrentQueue<Activity> _spans = [];
    private HostedSilo[] _silos = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_silos.Select(silo => silo.DisposeAsync().AsTask()));
        _root.Dispose();
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task Silos_IdleForARenewal_ExportOnlyTheApplicationsTraces() => RunAsync(TimeSpan.FromSeconds(3));

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Silos_IdleForAMinute_ExportOnlyTheApplicationsTraces() => RunAsync(TimeSpan.FromMinutes(1));

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Observer_ReceivesAHeartbeat_KeepsItsSpans()
    {
        using var tracing = StartTracing();
        _silos = [new(HostedSilo.TakePorts(1)[0], _root.Below("silo"), [], silo => silo.AddActivityPropagation())];
        await _silos[0].StartAsync();
        var grains = _silos[0].Services.GetRequiredService<IGrainFactory>();
        var observer = new Observer();
        var request = new SubscribeRequest(Guid.NewGuid(), (await _silos[0].Doozer.RevisionAsync()).Next)
        {
            Heartbeat = TimeSpan.FromMilliseconds(100),
        };

        await grains.GetGrain<IDirectoryGrain>("/idle").Subscribe(request, grains.CreateObjectReference<IDirectoryObserver>(observer));

        Assert.True(await observer.IsSampled.Task.WaitAsync(TestTimes.Hang), "the observer's span was not sampled");
        GC.KeepAlive(observer);
    }

    private static bool IsOfDoozer(Activity span) => span.Source.Name == Client
        || span.DisplayName.StartsWith("IDirectoryObserver/", StringComparison.Ordinal)
        || span.Tags.Any(tag => tag.Key.Contains("target", StringComparison.Ordinal)
            && tag.Value!.StartsWith("doozer.", StringComparison.Ordinal));

    private static async Task WorkAsync(string name, IDoozer doozer)
    {
        using var span = Shop.StartActivity(name);
        await doozer.GetAsync("/price");
    }

    private static void Configure(ISiloBuilder silo) => silo.AddActivityPropagation().Services
        .AddLeaderElectedService<Leader>("leader")
        .AnnounceDoozerEndpoint("shop", new Uri("http://shop.invalid"))
        .AddScheduledJob("bill", "0 3 1 1 *", async (run, stopping) =>
        {
            var doozer = run.Services.GetRequiredService<IDoozer>();
            await WorkAsync("job", doozer);
            await doozer.StatAsync("/price", cancellationToken: stopping);
        });

    private TracerProvider StartTracing() => Sdk.CreateTracerProviderBuilder().AddSource("Microsoft.Orleans.*", Client, Shop.Name)
        .AddProcessor(new SimpleActivityExportProcessor(new Exporter(_spans))).Build();

    private async Task RunAsync(TimeSpan idle)
    {
        using var tracing = StartTracing();
        var ports = HostedSilo.TakePorts(3);
        _silos = [.. ports.Select(port => new HostedSilo(port, _root.Below($"{port}"), ports, Configure))];
        await Task.WhenAll(_silos.Select(silo => silo.StartAsync()));
        await Wait.UntilAsync(() => Task.FromResult(_spans.Any(span => span.DisplayName == "leader")), "a service leads");

        await using var held = await ServeRequestsAsync(_silos[0]);
        using var stop = new CancellationTokenSource();
        var subscription = SubscribeAsync(_silos[0], stop.Token);

        // The absence of traces can only be observed over a period.
        await Task.Delay(idle);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => subscription);

        // The job's call without a span of its own is the only one that starts a trace.
        var roots = _spans.Where(span => span.ParentSpanId == default && IsOfDoozer(span)).Select(span => span.DisplayName);
        Assert.Equal("Stat default", string.Join(", ", roots));
        Assert.Contains("Commit default", SpansOf("write"));
        Assert.Contains("IStoreGrain/Write", SpansOf("write"));
        Assert.Contains("Get default", SpansOf("job"));
        Assert.Contains("Get default", SpansOf("leader"));
    }

    private static async Task<IDoozerLock> ServeRequestsAsync(HostedSilo silo)
    {
        using (Shop.StartActivity("write"))
        {
            var grains = silo.Services.GetRequiredService<IGrainFactory>();
            await grains.GetGrain<ITallyGrain>("traced", typeof(CallTallyGrain).FullName).AddAsync();
        }

        using var unsampled = new Activity("unsampled request").Start();
        await silo.Doozer.RunJobAsync("bill").WaitAsync(TestTimes.Hang);
        return await silo.Doozer.AcquireLockAsync("held");
    }

    private static async Task SubscribeAsync(HostedSilo silo, CancellationToken stop)
    {
        using var span = Shop.StartActivity("subscribe");
        await new DirectorySubscriber(silo.Services.GetRequiredService<IGrainFactory>(), "/idle", new(1))
            .RunAsync(_ => Task.CompletedTask, stop);
    }

    private IEnumerable<string> SpansOf(string root)
    {
        var trace = _spans.First(span => span.DisplayName == root).TraceId;
        return _spans.Where(span => span.TraceId == trace && IsOfDoozer(span)).Select(span => span.DisplayName);
    }

    private sealed class Leader(IDoozer doozer) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => WorkAsync("leader", doozer);
    }

    private sealed class Observer : IDirectoryObserver
    {
        public TaskCompletionSource<bool> IsSampled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task OnChanges(DirectoryChanges changes)
        {
            using var span = Shop.StartActivity("observe");
            IsSampled.TrySetResult(span is { Recorded: true });
            return Task.CompletedTask;
        }
    }

    private sealed class Exporter(ConcurrentQueue<Activity> spans) : BaseExporter<Activity>
    {
        public override ExportResult Export(in Batch<Activity> batch)
        {
            foreach (var span in batch)
            {
                spans.Enqueue(span);
            }

            return ExportResult.Success;
        }
    }
}
