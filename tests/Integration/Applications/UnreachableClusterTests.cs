using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using static Orleans.Doozer.Integration.Tests.FoundEndpoints;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests an application's host while its cluster is down.</summary>
public sealed class UnreachableClusterTests
{
    /// <summary>Neither the host nor a request times out, so the services must stop without the cluster.</summary>
    [Fact]
    public async Task Application_ClusterIsUnreachable_StillStops()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan)
            .AddSingleton<IDoozer>(
                _ => DoozerClient.Connect(UnreachableCluster.Uri, new() { RequestTimeout = TimeSpan.FromHours(1) }))
            .AddLeaderElectedService<IdleService>("shop").AnnounceDoozerEndpoint("shop", new Uri("http://10.0.0.7:5000"));
        using var host = builder.Build();
        await host.StartAsync();

        await host.StopAsync().WaitAsync(TestTimes.Hang);
    }

    /// <summary>An HTTP client resolves every host that it calls, including hosts unrelated to this cluster.</summary>
    [Fact]
    public async Task Endpoints_ClusterIsUnreachable_DelayNoCall()
    {
        var time = new FakeTimeProvider();
        await using var unreachable = DoozerClient.Connect(UnreachableCluster.Uri);
        using var known = new KnownEndpoints(unreachable, NullLogger<KnownEndpoints>.Instance, time);
        var first = FindAsync(known, "example.org");
        Assert.False(first.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.Empty((await first.WaitAsync(TestTimes.Hang)).Endpoints);

        Assert.True(FindAsync(known, "example.net").IsCompletedSuccessfully);
        var unknown = known.DescribeMissing("shop");
        Assert.Matches("Cannot resolve .*'shop'", unknown);
        Assert.Contains(UnreachableCluster.Address, unknown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task HealthCheck_ProbeDisconnects_IsNotAFailure()
    {
        await using var unreachable = DoozerClient.Connect(UnreachableCluster.Uri);
        var check = new DoozerHealthCheck(() => unreachable, TimeSpan.FromMilliseconds(1));
        HealthCheckContext context = new() { Registration = new("doozer", check, HealthStatus.Degraded, null) };

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => check.CheckHealthAsync(context, new CancellationToken(canceled: true)));
        Assert.Contains(
            "the cluster does not answer: ", (await check.CheckHealthAsync(context)).Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_NoClusterAndNoCache_FailWithTheRemedyOrAreSkipped()
    {
        await using var unreachable = DoozerClient.Connect(UnreachableCluster.Uri);
        var reports = new ConcurrentQueue<string>();

        var error = Assert.Throws<DoozerUnavailableException>(() => Build(isOptional: false));
        Assert.Contains("LastCopy", error.Message, StringComparison.Ordinal);
        Assert.Contains(UnreachableCluster.Address, error.Message, StringComparison.Ordinal);

        using var without = Build(isOptional: true);
        Assert.Empty(without.AsEnumerable());
        Assert.Contains(reports, report => report.Contains("There are no settings", StringComparison.Ordinal));

        ConfigurationRoot Build(bool isOptional) => (ConfigurationRoot)new ConfigurationBuilder()
            .AddDoozer(unreachable, "/config", source =>
            {
                source.Timeout = TimeSpan.FromMilliseconds(1);
                source.Optional = isOptional;
                source.Report = reports.Enqueue;
            })
            .Build();
    }

    private sealed class IdleService : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
