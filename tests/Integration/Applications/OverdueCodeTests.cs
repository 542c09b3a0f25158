using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Integration.Tests.Embedding;
using Orleans.Doozer.Integration.Tests.Grains;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests that application code degrades the health check for as long as it keeps the client waiting.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class OverdueCodeTests(OverTcp shared) : IClassFixture<OverTcp>
{
    private readonly string _name = SharedCluster.NewDirectory();
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(settings: null);
    private readonly FakeTimeProvider _time = new();
    private readonly Work _work = new();

    [Fact]
    public async Task Leader_AbortsAtItsDeadline_LeadsAgain()
    {
        _builder.Services.AddLeaderElectedService<Aborting>(_name);
        using var host = await StartAsync();

        await BreakLeadershipAsync();

        await AdvanceUntilAsync(() => Task.FromResult(_work.Starts == 2), "the service leads again");
        await host.StopAsync(new CancellationToken(canceled: true));
        await shared.Cluster.UntilAsync(() => _work.Stops == 2, "the host's deadline did not reach the service");
    }

    [Fact]
    public async Task Leader_IgnoresItsTokens_IsReportedAndNotStartedTwice()
    {
        _builder.Services.AddLeaderElectedService<Hanging>(_name);
        using var host = await StartAsync();

        await BreakLeadershipAsync();

        await AdvanceUntilAsync(() => IsDegradedAsync(host, "Hanging has not stopped"), "the check is degraded");
        Assert.Equal(1, _work.Starts);
        await ResumeAsync(host);
        await shared.Cluster.UntilAsync(() => _work.Starts == 2, "the service did not lead again");
        await host.StopAsync();
    }

    [Fact]
    public async Task Leader_StopsWaitingAtItsDeadline_IsReportedAndNotStartedTwice()
    {
        _builder.Services.AddLeaderElectedService<Impatient>(_name);
        using var host = await StartAsync();

        await BreakLeadershipAsync();

        await AdvanceUntilAsync(() => IsDegradedAsync(host, "Impatient has not stopped"), "the check is degraded");
        Assert.Equal(1, _work.Starts);
        await ResumeAsync(host);
        await shared.Cluster.UntilAsync(() => _work.Starts == 2, "the service did not lead again");
        await host.StopAsync();
    }

    [Fact]
    public async Task Leader_FailsAndDoesNotStop_LetsAnotherProcessLead()
    {
        _builder.Services.AddLeaderElectedService<FailingImpatient>(_name);
        using var host = await StartAsync();
        await shared.Cluster.UntilAsync(() => _work.Starts == 1, "the service did not start");

        var campaign = shared.Client.CampaignAsync(_name, "other"u8.ToArray());

        await AdvanceUntilAsync(() => Task.FromResult(campaign.IsCompleted), "another process leads");
        await using var other = await campaign;
        _work.Resumed.SetResult();
        await host.StopAsync();
    }

    [Fact]
    public async Task Settings_ListenerBlocks_IsReportedUntilItReturns()
    {
        _builder.Configuration.Sources.Add(new DoozerConfigurationSource("db1", _name, () => shared.Client) { Time = _time });
        using var host = await StartAsync();
        using var listener = Microsoft.Extensions.Primitives.ChangeToken.OnChange(
            ((IConfiguration)_builder.Configuration).GetReloadToken, _work.Block);

        await shared.Client.CreateAsync($"{_name}/Host", "typo");

        await ExpectStallAsync(host, "change listener");
    }

    [Fact]
    public async Task Discovery_ListenerBlocks_IsReportedUntilItReturns()
    {
        await using var store = await shared.Cluster.CreateStoreAsync();
        using var known = new KnownEndpoints(store.Client, NullLogger<KnownEndpoints>.Instance, _time);
        _builder.Services.AddDoozerEndpoints().AddSingleton(known);
        using var host = await StartAsync();
        using var listener = (await known.ReadAsync("shop", default)).Changed.RegisterChangeCallback(_ => _work.Block(), null);

        await store.Client.CreateAsync($"{ServiceFiles.DirectoryOf("shop")}/1", "http://127.0.0.1:1");

        await ExpectStallAsync(host, "addresses of services");
    }

    [Fact]
    public async Task KeyedClient_LostCallbackBlocks_IsReportedUntilItReturns()
    {
        _builder.Services.AddKeyedDoozerClient("other", $"doozer:?ca=127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}");
        using var host = await StartAsync();
        var client = (ILockStore)host.Services.GetRequiredKeyedService<IDoozer>("other");
        var held = new Validity(null, _time.GetTimestamp(), _time, stalls: client.Stalls);
        held.Lost.Register(_work.Block);

        var losing = held.LoseAsync();

        await ExpectStallAsync(host, "Lost token");
        await losing;
    }

    [Fact]
    public async Task Job_IgnoresItsToken_IsReportedUntilItReturns()
    {
        // The claim's lease stays on the real clock.
        _builder.Services.AddSingleton<TimeProvider>(_time).AddScheduledJob(
            _name, "* * * * * *", (_, _) => _work.RunAsync(), job => job.TimeLimit = TimeSpan.FromSeconds(1));
        using var host = await StartAsync(TimeProvider.System);

        await ExpectStallAsync(host, "although its token is canceled");
    }

    [Fact]
    public async Task Grain_CallbackHangs_IsReportedUntilItReturns()
    {
        using var silo = ApplicationSilo.Build(builder => builder.AddRole("storage").Services
            .AddSingleton(new StallMonitor(_time, NullLogger.Instance)).AddHealthChecks().AddDoozer());
        await silo.StartAsync();

        await silo.Services.GetRequiredService<IGrainFactory>().GetGrain<IScriptedGrain>("a").RunAsync(
            Task (ScriptedGrain grain) => Task.FromResult(grain.Doozer.Follow("/a", (_, _) => _work.RunAsync())));

        await ExpectStallAsync(silo, "the watch of '/a' of grain");
    }

    private static async Task<HealthReportEntry> CheckAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["doozer"];

    private static async Task<bool> IsDegradedAsync(IHost host, string reason) =>
        await CheckAsync(host) is { Status: HealthStatus.Degraded, Description: { } description }
        && description.Contains(reason, StringComparison.Ordinal);

    private async Task ExpectStallAsync(IHost host, string reason)
    {
        await AdvanceUntilAsync(async () => _work.Starts > 0 && await IsDegradedAsync(host, reason), "the check is degraded");
        await ResumeAsync(host);
        await host.StopAsync();
    }

    private async Task ResumeAsync(IHost host)
    {
        _work.Resumed.SetResult();
        await Wait.UntilAsync(async () => (await CheckAsync(host)).Status == HealthStatus.Healthy, "the check is healthy");
    }

    private Task<TimeSpan> AdvanceUntilAsync(Func<Task<bool>> holds, string expected) => Wait.UntilAsync(
        () =>
        {
            _time.Advance(TimeSpan.FromSeconds(5));
            return holds();
        },
        expected);

    private async Task BreakLeadershipAsync()
    {
        await shared.Cluster.UntilAsync(() => _work.Starts == 1, "the service did not start");
        var entry = await shared.Client.WalkAsync($"{LockFile.PathOf(LockQueueFiles.ElectionPrefix + _name)}/*").SingleAsync();
        await shared.Client.DeleteAsync(entry.Path, entry.Revision);
    }

    private async Task<IHost> StartAsync(TimeProvider? doozerClock = null)
    {
        _builder.Services.AddKeyedSingleton(DoozerClock.ServiceKey, doozerClock ?? _time)
            .AddSingleton(_work).AddSingleton(shared.Client).AddHealthChecks().AddDoozer();
        var host = _builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Work
    {
        public TaskCompletionSource Resumed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Starts { get; set; }

        public int Stops { get; set; }

        public Task RunAsync()
        {
            Starts++;
            return Resumed.Task;
        }

        public void Block() => RunAsync().Wait(TestTimes.Hang);
    }

    private sealed class Hanging(Work work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work.RunAsync();
    }

    private class Impatient(Work work) : IHostedService
    {
        private Task _running = Task.CompletedTask;

        public virtual Task StartAsync(CancellationToken cancellationToken)
        {
            _running = work.RunAsync();
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => _running.WaitAsync(cancellationToken);
    }

    private sealed class FailingImpatient(Work work) : Impatient(work)
    {
        public override async Task StartAsync(CancellationToken cancellationToken)
        {
            await base.StartAsync(cancellationToken);
            throw new InvalidOperationException("the start failed halfway");
        }
    }

    private sealed class Aborting(Work work) : IHostedService, IDisposable
    {
        private readonly TaskCompletionSource _running = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartAsync(CancellationToken cancellationToken)
        {
            work.Starts++;
            return Task.CompletedTask;
        }

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            await using var aborting = cancellationToken.Register(() => _running.TrySetCanceled(cancellationToken));
            await _running.Task;
        }

        public void Dispose() => work.Stops++;
    }
}
