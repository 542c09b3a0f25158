using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Versions.Compatibility;
using Orleans.Versions.Selector;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests the store in applications that use the options which Orleans documents.</summary>
[Collection(NodeTests.Name)]
public sealed class ApplicationOptionsTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-options-").FullName;
    private readonly int[] _ports = HostedSilo.TakePorts(3);

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Cluster_WithDocumentedOptions_AdmitsAJoiningNodeAndAReplacedDisk()
    {
        await using var first = Create(0, _ports[..2], UseDocumentedOptions);
        await using var second = Create(1, _ports[..2], UseDocumentedOptions);
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await first.Doozer.SetAsync("/price", "12", Revision.Missing);
        await using (var joining = Create(2, _ports, UseDocumentedOptions))
        {
            await JoinAsync(joining);
        }

        Directory.Delete(Path.Combine(_root, "2"), recursive: true);
        await using var replaced = Create(2, _ports, UseDocumentedOptions);
        await JoinAsync(replaced);
        await Task.WhenAll(first.StopAsync(), second.StopAsync(), replaced.StopAsync());

        static async Task JoinAsync(HostedSilo silo)
        {
            await silo.StartAsync();
            await Wait.UntilAsync(() => Task.FromResult(silo.Status is { IsVoter: true, Voters.Count: 3 }), "the silo votes");
            Assert.Equal("12", (await silo.Doozer.GetAsync("/price"))?.Text);
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task ClusterId_SetInCode_AdmitsClients()
    {
        await using var silo = Create(0, [], builder => builder.Configure<ClusterOptions>(NameCluster));
        await silo.StartAsync();

        await using var direct = DoozerClient.Connect(silo.Uri, new() { RequestTimeout = TestTimes.Hang });
        await direct.SetAsync("/price", "12", Revision.Missing);

        Assert.Equal("12", await ReadAsync(client => client.UseDoozerClustering(silo.Uri, "prod")));
        Assert.Equal(
            "12", await ReadAsync(client => client.UseDoozerClustering(silo.Uri).Configure<ClusterOptions>(NameCluster)));
        var error = await Assert.ThrowsAnyAsync<Exception>(() => ReadAsync(client => client.UseDoozerClustering(silo.Uri)));
        Assert.Contains("'prod'", error.Message, StringComparison.Ordinal);

        static async Task<string?> ReadAsync(Func<IClientBuilder, IClientBuilder> configure)
        {
            using var host = new HostBuilder().UseOrleansClient(client => configure(client).UseDoozer()).Build();
            await host.StartAsync().WaitAsync(TestTimes.Hang);
            var entry = await host.Services.GetRequiredService<IDoozer>().GetAsync("/price");
            await host.StopAsync();
            return entry?.Text;
        }
    }

    /// <summary>Orleans' dashboard reads the private fields of that class.</summary>
    [Fact]
    public async Task Lifecycle_OfAStorageSilo_IsOrleansOwnClass()
    {
        await using var silo = Create(0, []);

        Assert.Same(
            silo.Services.GetRequiredService<SiloLifecycleSubject>(), silo.Services.GetRequiredService<ISiloLifecycleSubject>());
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Stop_AfterTheHostsTimeout_NamesTheCause()
    {
        await using var silo = Create(0, []);
        await silo.StartAsync();

        await silo.StopAsync(new CancellationToken(canceled: true));

        Assert.True(silo.HasWarned("ShutdownTimeout has already expired"));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task OpenTelemetry_AsInTheGuide_ExportsTheStoresMetrics()
    {
        await using var silo = Create(0, []);
        using var exporter = new NameExporter();
        silo.Set("OTEL_EXPORTER_OTLP_ENDPOINT", $"http://127.0.0.1:{_ports[1]}");
        Snippets.ExportTelemetry(silo.Builder);
        silo.Builder.Services.ConfigureOpenTelemetryMeterProvider(
            metrics => metrics.AddReader(new BaseExportingMetricReader(exporter)));
        await silo.StartAsync();

        silo.Services.GetRequiredService<MeterProvider>().ForceFlush();

        Assert.Contains("doozer.store.bytes", exporter.Names);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Scheduled)]
    [InlineData("Fetch")]
    [InlineData("FetchSnapshot")]
    [InlineData("Status")]
    public async Task SecondCopy_BlockedByACallFilter_IsReportedWithTheCause(string method)
    {
        const string Cause = "the call has no tenant";
        using var allowed = new ManualResetEventSlim();
        await using var first = Create(0, [], Filter);
        await using var second = Create(1, _ports[..2], Filter);
        await first.StartAsync();
        await second.StartAsync();

        await Wait.UntilAsync(() => Task.FromResult(first.HasWarned(Cause) && second.HasWarned(Cause)), "both log the cause");

        Assert.Matches($"has the only copy of store 'default'.*{Cause}", await ReadStatusAsync());
        Assert.False(second.HasWarned("AbandonedStores"));
        allowed.Set();
        await Wait.UntilAsync(
            async () => !(await ReadStatusAsync()).Contains("only copy", StringComparison.Ordinal), "the notice disappears");

        void Filter(ISiloBuilder silo) => silo.AddIncomingGrainCallFilter(
            call => call.MethodName == method && !allowed.IsSet ? throw new UnauthorizedAccessException(Cause) : call.Invoke());

        async Task<string> ReadStatusAsync()
        {
            var status = await Programs.RunAsync(Programs.Doozer, ["status"], uri: first.Uri);
            return status.Output + status.Error;
        }
    }

    private static void NameCluster(ClusterOptions options) => options.ClusterId = "prod";

    private static void UseDocumentedOptions(ISiloBuilder silo)
    {
        silo.Services.AddSerializer(serializer =>
            serializer.AddJsonSerializer(type => type.Namespace!.StartsWith("Shop", StringComparison.Ordinal)));
        silo.Services.AddSingleton<PlacementStrategy, PreferLocalPlacement>();
#pragma warning disable ORLEANSEXP001, ORLEANSEXP002, ORLEANSEXP003 // Orleans documents these experimental features.
        silo.AddActivationRepartitioner().AddActivationRebalancer().AddDistributedGrainDirectory();
#pragma warning restore ORLEANSEXP001, ORLEANSEXP002, ORLEANSEXP003
        silo.AddActivityPropagation().Configure<ClusterOptions>(NameCluster);
        silo.Configure<GrainCollectionOptions>(collection =>
        {
            collection.CollectionQuantum = TimeSpan.FromSeconds(1);
            collection.CollectionAge = TimeSpan.FromSeconds(2);
        });
        silo.Configure<GrainVersioningOptions>(versioning =>
        {
            versioning.DefaultCompatibilityStrategy = nameof(StrictVersionCompatible);
            versioning.DefaultVersionSelectorStrategy = nameof(LatestVersion);
        });
        silo.AddIncomingGrainCallFilter(async call =>
        {
            try
            {
                await call.Invoke();
            }
            catch (Exception exception) when (exception is not OrleansException)
            {
                throw new InvalidOperationException($"wrapped: {exception.Message}");
            }
        });
    }

    private HostedSilo Create(int index, int[] peers, Action<ISiloBuilder>? configure = null) =>
        new(_ports[index], Path.Combine(_root, $"{index}"), peers, configure);

    private sealed class NameExporter : BaseExporter<Metric>
    {
        public ConcurrentBag<string> Names { get; } = [];

        public override ExportResult Export(in Batch<Metric> batch)
        {
            foreach (var metric in batch)
            {
                Names.Add(metric.Name);
            }

            return ExportResult.Success;
        }
    }
}
