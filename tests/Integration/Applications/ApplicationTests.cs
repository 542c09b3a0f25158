using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.Time.Testing;
using static Orleans.Doozer.Integration.Tests.FoundEndpoints;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests the integration with an application's host.</summary>
[Trait(Tier.Name, Tier.Ci)]
public abstract class ApplicationTests(SharedCluster shared)
{
    private readonly string _name = SharedCluster.NewDirectory();

    [Fact]
    public async Task LeaderElectedService_ItsProcessStops_RunsInAnotherAndNeverInTwo()
    {
        var runs = new Runs();
        using var first = Start(services => services.AddSingleton(runs).AddLeaderElectedService<Job>(_name));
        await first.StartAsync();
        await runs.NextAsync();
        using var second = Start(services => services.AddSingleton(runs).AddLeaderElectedService<Job>(_name));
        await second.StartAsync();

        var lost = runs.Lost;
        await first.StopAsync();

        Assert.True(lost.IsCancellationRequested);
        await runs.NextAsync();
        Assert.Equal(1, runs.MaxConcurrent);
        await second.StopAsync();
        Assert.Equal(0, runs.Now);
    }

    [Fact]
    public async Task LeaderElectedService_LosesLeadership_IsCancelledAndRestarts()
    {
        var runs = new Runs();
        using var host = Start(services => services.AddSingleton(runs).AddLeaderElectedService<Job>(_name));
        await host.StartAsync();
        await runs.NextAsync();

        var directory = LockFile.PathOf("leader/" + _name);
        var holder = Assert.Single(await shared.Client.ListAsync(directory));
        await shared.Client.DeleteAsync($"{directory}/{holder}", Revision.Clobber);

        await runs.NextAsync();
        Assert.Equal(1, runs.MaxConcurrent);
        await host.StopAsync();
    }

    [Fact]
    public async Task LeaderElectedService_Resigns_IsCanceledAndAnotherProcessLeads()
    {
        var terms = new ConcurrentQueue<(Leadership Leadership, CancellationToken Stopping)>();
        using var host = Start(services => services.AddSingleton(terms).AddLeaderElectedService<TermRecorder>(_name));
        await host.StartAsync();
        await shared.Cluster.UntilAsync(() => !terms.IsEmpty, "the service did not start");
        var term = terms.First();

        await term.Leadership.DisposeAsync();

        await using var next = await shared.Client.CampaignAsync(_name, default).WaitAsync(TestTimes.Hang);
        await shared.Cluster.UntilAsync(() => term.Stopping.IsCancellationRequested, "the service was not canceled");
        await host.StopAsync();
        Assert.Single(terms);
    }

    [Fact]
    public async Task LeaderElectedService_WithoutABackgroundTaskResigns_IsStopped()
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var host = Start(services => services.AddSingleton(stopped).AddLeaderElectedService<PlainQuitter>(_name));

        await host.StartAsync();

        await shared.Cluster.UntilAsync(() => stopped.Task.IsCompleted, "the service was not stopped");
        await host.StopAsync();
    }

    [Fact]
    public async Task LeaderElectedService_ResignsAndThenThrows_IsLoggedAsAFailure()
    {
        using var log = new LogLines();
        using var host = Start(services => services.AddSingleton<ILoggerFactory>(log).AddLeaderElectedService<Quitter>(_name));

        await host.StartAsync();

        await log.UntilAsync(
            line => line.Contains(_name, StringComparison.Ordinal) && line.Contains("failed", StringComparison.Ordinal));
        await host.StopAsync();
    }

    /// <summary>Two processes are stopped together, and the leader is slow to stop.</summary>
    [Fact]
    public async Task LeaderElectedService_ApplicationIsStopping_DoesNotBecomeLeader()
    {
        var runs = new Runs();
        await using var leader = await shared.Client.CampaignAsync(_name, default);
        using var host = Start(services => services.AddSingleton(runs).AddLeaderElectedService<Job>(_name));
        await host.StartAsync();
        var directory = LockFile.PathOf("leader/" + _name);
        await shared.Cluster.UntilAsync(
            () => shared.Cluster.Nodes[0].Store.Current.Stat(directory).Length == 2, "the service did not campaign");

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        await shared.Cluster.UntilAsync(
            () => shared.Cluster.Nodes[0].Store.Current.Stat(directory).Length == 1, "the service is still campaigning");
        await host.StopAsync();
        Assert.Equal(0, runs.MaxConcurrent);
    }

    [Fact]
    public async Task LeaderElectedService_DuplicateName_FailsTheStart()
    {
        using var host = Start(services => services.AddLeaderElectedService<Job>(_name).AddLeaderElectedService<OtherJob>(_name));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains($"Job and OtherJob are both elected as '{_name}'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task LeaderElectedService_IsAlsoAHostedService_FailsTheStartBeforeItRuns()
    {
        using var host = Start(services => services.AddHostedService<OtherJob>().AddLeaderElectedService<OtherJob>(_name));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("AddHostedService", error.Message, StringComparison.Ordinal);
        Assert.Null(host.Services.GetServices<IHostedService>().OfType<OtherJob>().Single().ExecuteTask);
    }

    [Fact]
    public async Task Endpoints_ProcessesComeAndGo_AreFoundWhileTheyLive()
    {
        using var host = Start(services => services.AnnounceDoozerEndpoint(_name, new Uri("http://10.0.0.7:5000")));
        await host.StartAsync();
        await shared.Cluster.UntilAsync(
            () => shared.Cluster.Nodes[0].Store.Current.Stat(ServiceFiles.DirectoryOf(_name)).Length == 1,
            "the endpoint was not announced");

        // The clock never advances, so the first lookup waits until the addresses are loaded.
        using var known = new KnownEndpoints(shared.Client, NullLogger<KnownEndpoints>.Instance, new FakeTimeProvider());
        var found = await FindAsync(known, _name).WaitAsync(TestTimes.Hang);
        Assert.Equal(new IPEndPoint(IPAddress.Parse("10.0.0.7"), 5000), Assert.Single(found.Endpoints).EndPoint);
        Assert.Empty((await FindAsync(known, _name[1..])).Endpoints);

        await host.StopAsync();

        // Other tests that share the store announce their endpoints concurrently.
        while (found.Endpoints.Count > 0)
        {
            var changed = new TaskCompletionSource();
            Assert.Single(found.Tokens).RegisterChangeCallback(_ => changed.TrySetResult(), null);
            await changed.Task.WaitAsync(TestTimes.Hang);
            found = await FindAsync(known, _name);
        }
    }

    [Fact]
    public async Task Endpoint_WhileTheServerListens_IsAnnouncedExactlyThen()
    {
        var directory = ServiceFiles.DirectoryOf(_name);
        var server = new FakeServer(shared.Client, _name);
        using var host = Start(services => services.AnnounceDoozerEndpoint(_name, new Uri("http://10.0.0.7:5000"))
            .AddSingleton<IHostedService>(server));
        await host.StartAsync();
        await shared.Cluster.UntilAsync(
            () => shared.Cluster.Nodes[0].Store.Current.Stat(directory).Length == 1, "the endpoint was not announced");
        var path = $"{directory}/{Assert.Single(await shared.Client.ListAsync(directory))}";
        Assert.True((await shared.Client.GetAsync(path))!.Revision > server.Started);

        await host.StopAsync();

        Assert.False(server.IsFoundAtItsEnd);
    }

    [Fact]
    public async Task Endpoints_OneIsDeleted_IsRestored()
    {
        using var host = Start(services => services.AnnounceDoozerEndpoint(_name, new Uri("http://10.0.0.7:5000")));
        await host.StartAsync();
        var directory = ServiceFiles.DirectoryOf(_name);
        await shared.Cluster.UntilAsync(
            () => shared.Cluster.Nodes[0].Store.Current.Stat(directory).Length == 1, "the endpoint was not announced");
        var path = $"{directory}/{Assert.Single(await shared.Client.ListAsync(directory))}";
        var first = (await shared.Client.GetAsync(path))!.Revision;

        await shared.Client.DeleteAsync(path, first);

        await shared.Cluster.UntilAsync(
            () => shared.Cluster.Nodes[0].Store.Current.Stat(path).Revision > first, "the endpoint was not announced again");
        await host.StopAsync();
    }

    /// <summary>Resolves as an HTTP client does, with the names and schemes of .NET service discovery.</summary>
    [Theory]
    [InlineData("http://{0}", "10.0.0.7:80")]
    [InlineData("https+http://{0}", "https://10.0.0.7/")]
    [InlineData("https+http://only-{0}", "http://10.0.0.8:5000/")]
    [InlineData("http://only-{0}", "10.0.0.8:5000")]
    [InlineData("http://path-{0}", "http://10.0.0.9/sub/")]
    [InlineData("http://_admin.{0}", "10.0.0.7:9000")]
    [InlineData("https+http://_http.{0}", "http://10.0.0.7/")]
    public async Task Endpoints_QueriedLikeMicrosoftsProviders_ResolveTheSameWay(string uri, string expected)
    {
        var name = "Big" + _name[1..];
        foreach (var (service, address) in new[]
        {
            (name, "http://10.0.0.7"), (name, "https://10.0.0.7"), ("_admin." + name, "http://10.0.0.7:9000"),
            ("Only-" + name, "http://10.0.0.8:5000"),
            ("path-" + name, "http://10.0.0.9/sub/"), (name, "mailto:nobody"), (name, "http://0.0.0.0:1"),
        })
        {
            await shared.Client.SetAsync($"{ServiceFiles.DirectoryOf(service)}/{Guid.NewGuid():N}", address, Revision.Clobber);
        }

        await using var services = new ServiceCollection().AddSingleton<IDoozer>(_ => shared.NewClient())
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().Build()).AddLogging()
            .AddServiceDiscovery().AddDoozerEndpoints().BuildServiceProvider();
        await services.GetRequiredService<KnownEndpoints>().EnsureLoadedAsync().WaitAsync(TestTimes.Hang);
        var found = await services.GetRequiredService<ServiceEndpointResolver>()
            .GetEndpointsAsync(string.Format(System.Globalization.CultureInfo.InvariantCulture, uri, name), default);

        Assert.Equal(expected, Assert.Single(found.Endpoints).EndPoint.ToString());
    }

    [Fact]
    public async Task LeaderElectedService_WithAllLifecycleMethods_IsCalledInOrder()
    {
        var calls = new ConcurrentQueue<string>();
        using var host = Start(services => services.AddSingleton(calls).AddLeaderElectedService<LifecycleRecorder>(_name));
        await host.StartAsync();
        await shared.Cluster.UntilAsync(() => calls.Count == 3, "the service did not start");

        await host.StopAsync();

        Assert.Equal(["starting", "start", "started", "stopping", "stop", "stopped", "dispose"], calls);
    }

    [Fact]
    public async Task Endpoints_FirstResolvedDuringAnOutage_AreThoseCachedSinceStartup()
    {
        await shared.Client.SetAsync($"{ServiceFiles.DirectoryOf(_name)}/one", "http://10.0.0.7", Revision.Clobber);
        using var host = Start(services => services.AddDoozerEndpoints());
        var known = host.Services.GetRequiredService<KnownEndpoints>();
        await host.StartAsync();
        await shared.Cluster.UntilAsync(() => known.IsLoaded, "the endpoints were not loaded");

        await ((IAsyncDisposable)host.Services.GetRequiredService<IDoozer>()).DisposeAsync();

        Assert.Single((await FindAsync(known, _name)).Endpoints);
    }

    [Fact]
    public async Task HealthCheck_WithAndWithoutACluster_ReportsEachState()
    {
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(shared.Client)).Status);
        await using var unreachable = DoozerClient.Connect(
            UnreachableCluster.Uri, new DoozerClientOptions { RequestTimeout = TimeSpan.FromMilliseconds(10) });
        var sick = await CheckAsync(unreachable);
        Assert.Equal(HealthStatus.Degraded, sick.Status);
        Assert.Contains(UnreachableCluster.Address, sick.Description, StringComparison.Ordinal);

        static Task<HealthCheckResult> CheckAsync(IDoozer doozer)
        {
            var check = new DoozerHealthCheck(() => doozer, TestTimes.Hang);
            return check.CheckHealthAsync(new() { Registration = new("doozer", check, HealthStatus.Degraded, null) });
        }
    }

    private IHost Start(Action<IServiceCollection> configure)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<IDoozer>(_ => shared.NewClient());
        configure(builder.Services);
        return builder.Build();
    }

    /// <summary>Counts how many jobs run at the same time.</summary>
    private sealed class Runs
    {
        private readonly SemaphoreSlim _started = new(0);
        private int _now;

        public int Now => Volatile.Read(ref _now);

        public CancellationToken Lost { get; set; }

        public int MaxConcurrent { get; private set; }

        public async Task NextAsync() => Assert.True(await _started.WaitAsync(TestTimes.Hang), "the service did not start");

        public void Begin()
        {
            MaxConcurrent = Math.Max(MaxConcurrent, Interlocked.Increment(ref _now));
            _started.Release();
        }

        public void End() => Interlocked.Decrement(ref _now);
    }

    private sealed class Job(Runs runs, Leadership leadership) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Assert.True((await leadership.Lock.Transaction().CommitAsync(stoppingToken)).Succeeded);
            runs.Lost = leadership.Lost;
            runs.Begin();
            await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            runs.End();
        }
    }

    /// <summary>Records when it would open its port, and whether it is still announced when it would close the port.</summary>
    private sealed class FakeServer(IDoozer doozer, string name) : IHostedService
    {
        public Revision Started { get; private set; }

        public bool IsFoundAtItsEnd { get; private set; }

        public async Task StartAsync(CancellationToken cancellationToken) =>
            Started = await doozer.SetAsync(name, "started", Revision.Clobber, cancellationToken);

        public async Task StopAsync(CancellationToken cancellationToken) =>
            IsFoundAtItsEnd = (await doozer.StatAsync(
                ServiceFiles.DirectoryOf(name), cancellationToken: cancellationToken)).Exists;
    }

    private sealed class PlainQuitter(Leadership leadership, TaskCompletionSource stopped) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => leadership.DisposeAsync().AsTask();

        public Task StopAsync(CancellationToken cancellationToken)
        {
            stopped.TrySetResult();
            return Task.CompletedTask;
        }
    }

    private sealed class Quitter(Leadership leadership) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await leadership.DisposeAsync();
            throw new InvalidOperationException("this instance is unfit");
        }
    }

    private sealed class TermRecorder(Leadership leadership, ConcurrentQueue<(Leadership, CancellationToken)> terms)
        : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            terms.Enqueue((leadership, stoppingToken));
            return Task.Delay(Timeout.Infinite, stoppingToken);
        }
    }

    private sealed class LifecycleRecorder(ConcurrentQueue<string> calls) : IHostedLifecycleService, IAsyncDisposable
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Called("starting");

        public Task StartAsync(CancellationToken cancellationToken) => Called("start");

        public Task StartedAsync(CancellationToken cancellationToken) => Called("started");

        public Task StoppingAsync(CancellationToken cancellationToken) => Called("stopping");

        public Task StopAsync(CancellationToken cancellationToken) => Called("stop");

        public Task StoppedAsync(CancellationToken cancellationToken) => Called("stopped");

        public ValueTask DisposeAsync() => new(Called("dispose"));

        private Task Called(string name)
        {
            calls.Enqueue(name);
            return Task.CompletedTask;
        }
    }

    private sealed class OtherJob : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}

public sealed class ApplicationTestsOverOrleans(OverOrleans shared) : ApplicationTests(shared), IClassFixture<OverOrleans>;

public sealed class ApplicationTestsOverTcp(OverTcp shared) : ApplicationTests(shared), IClassFixture<OverTcp>;
