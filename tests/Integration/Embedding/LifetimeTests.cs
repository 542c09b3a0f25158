using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Integration.Tests.Grains;
using Orleans.Doozer.Runtime.Shutdown;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests.Embedding;

/// <summary>Tests that the embedded store is there from an application's startup tasks to its stop hooks.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class LifetimeTests : IDisposable
{
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(1);
    private readonly LogLines _log = new();
    private Action<ISiloBuilder>? _configure;

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Startup_FirstSiloAfterAFullStop_HoldsGrainCallsAndDirectCallsUntilAQuorum(bool isHostedService)
    {
        await using var cluster = await CreateStoppedClusterAsync();
        var calls = 0;
        Task WorkAsync(IServiceProvider silo) => Task.WhenAll(
            silo.GetRequiredService<IDoozer>().CreateAsync("/direct", "1"),
            ReadDirectoryAsync(silo),
            InGrainAsync(silo, grain => grain.Doozer.Client.CreateAsync($"/grain{Interlocked.Increment(ref calls)}", "1")));
        _configure = silo => Observe(isHostedService
            ? silo.ConfigureServices(services => services.AddHostedService(provider => new Starter(() => WorkAsync(provider))))
            : silo.AddStartupTask((provider, _) => WorkAsync(provider)));

        var first = cluster.StartNodeAsync(0);
        await UntilLoggedAsync("Startup is waiting");
        Assert.Equal(0, calls);
        _configure = null;
        await Task.WhenAll(first, cluster.StartNodeAsync(1)).WaitAsync(TestTimes.Hang);

        Assert.Equal(1, calls);
        Assert.NotNull(await cluster.ClientOf(1).GetAsync("/direct"));
    }

    [Fact]
    public async Task Startup_CallsBeforeTheSiloIsActive_LogNoPlacementErrors()
    {
        using var host = ApplicationSilo.Build(silo => silo.AddRole("storage"), _log);
        var doozer = host.Services.GetRequiredService<IDoozer>();
        var options = host.Services.GetRequiredService<IOptions<DoozerClientOptions>>().Value;
        options.RequestTimeout = ShortTimeout;
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => doozer.CreateAsync("/early", "1"));
        options.RequestTimeout = TestTimes.Hang;

        var write = doozer.CreateAsync("/early", "2");
        await host.StartAsync();
        await write;
        await host.StopAsync();

        Assert.DoesNotContain(_log.All, line => line.Contains("No active nodes", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Settings_HostHasStopped_AreNotRetried()
    {
        using var host = ApplicationSilo.Build(silo => silo.AddRole("storage"));
        await host.StartAsync();
        var doozer = host.Services.GetRequiredService<IDoozer>();
        await doozer.CreateAsync("/config/color", "red");
        var reports = new ConcurrentQueue<string>();
        var settings = new ConfigurationBuilder().AddDoozer(doozer, "/config", source => source.Report = reports.Enqueue).Build();

        await host.StopAsync();
        await DoozerConfigurationProvider.FindAll(settings).Single().Following.WaitAsync(TestTimes.Hang);

        Assert.Empty(reports);
    }

    [Fact]
    public async Task Startup_TaskNeedsNoStore_CompletesWithoutAQuorumWhileTheRemindersWait()
    {
        await using var cluster = await CreateStoppedClusterAsync();
        _configure = silo => Observe(silo).UseDoozerReminderService().AddStartupTask((_, _) => Task.CompletedTask);

        await cluster.StartNodeAsync(0).WaitAsync(TestTimes.Hang);
        var reminders = cluster.GetService<IReminderTable>(0).ReadRows(0, 0);
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => cluster.ClientOf(0).GetAsync("/a").WaitAsync(TestTimes.Hang));
        await UntilLoggedAsync("The reminders are waiting");
        cluster.GetService<IOptions<DoozerClientOptions>>(0).Value.RequestTimeout = TestTimes.Hang;
        _configure = null;
        await cluster.StartNodeAsync(1);

        Assert.Empty((await reminders.WaitAsync(TestTimes.Hang)).Reminders);
    }

    [Fact]
    public async Task Startup_ApplicationStopsDuringTheWait_Ends()
    {
        var called = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var host = ApplicationSilo.Build(silo => Observe(silo).AddRole("routing").UseDoozerReminderService()
            .AddStartupTask((provider, _) =>
            {
                var calls = Task.WhenAll(
                    Assert.ThrowsAnyAsync<OperationCanceledException>(() => InGrainAsync(provider, _ => Task.CompletedTask)),
                    Assert.ThrowsAsync<DoozerUnavailableException>(
                        () => provider.GetRequiredService<IDoozer>().GetAsync("/a", default, CancellationToken.None)));
                called.SetResult();
                return calls;
            }));
        var starting = host.StartAsync();

        // The reminder service can log the same line, so the line does not prove that the startup task has made its calls.
        await called.Task.WaitAsync(TestTimes.Hang);
        await UntilLoggedAsync("Startup is waiting");

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        var failure = await Record.ExceptionAsync(() => starting.WaitAsync(TestTimes.Hang));
        Assert.True(failure is null or OperationCanceledException or OrleansLifecycleCanceledException, $"{failure}");
        await host.StopAsync().WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task Startup_NoStorageSiloArrives_ContinuesAfterTheJoinTime()
    {
        using var host = ApplicationSilo.Build(silo =>
        {
            Observe(silo).AddRole("routing").AddStartupTask((provider, _) => InGrainAsync(provider, _ => Task.CompletedTask));

            // Only the wait gets the short limit, because Orleans' own start must pass on a busy machine.
            silo.Services.AddSingleton(provider =>
            {
                var membership = provider.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value;
                membership.MaxJoinAttemptTime = TimeSpan.FromSeconds(2);
                var startup = new StoreStartup(provider);
                membership.MaxJoinAttemptTime = TestTimes.Hang;
                return startup;
            });
        });

        await host.StartAsync().WaitAsync(TestTimes.Hang);

        Assert.False(host.Services.GetRequiredService<StoreStartup>().IsWaiting);
        await host.StopAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task StopHook_AtAFullStop_CallsGrainsOnEverySilo(int nodes)
    {
        await using var cluster = await TestCluster.StartWithElectionsAsync(nodes, options => options.ConfigureSilo = silo =>
            silo.Services.AddSingleton<StopHook>()
                .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<StopHook>()));
        var silos = cluster.Nodes.Select(node => node.Services).ToList();
        var status = cluster.Node(0).Store.Status;
        var writes = 0;
        cluster.GetService<StopHook>(0).Run = async () =>
        {
            await cluster.UntilAsync(
                () => silos.Skip(1).All(silo => !silo.GetRequiredService<StoreShutdown>().AddProgress(status).RunsStopHooks),
                "the other silos have not reached their drain");
            for (var i = 0; i < 15; i++)
            {
                await InGrainAsync(silos[i % nodes], grain => grain.Doozer.Client.CreateAsync($"/saved{i}", ""));
                writes++;
            }
        };

        silos.ForEach(silo => silo.GetRequiredService<IHostApplicationLifetime>().StopApplication());
        await Task.WhenAll(Enumerable.Range(0, nodes).Select(cluster.StopNodeAsync));

        Assert.Equal(15, writes);
    }

    private static async Task ReadDirectoryAsync(IServiceProvider silo)
    {
        var directory = await silo.GetRequiredService<IGrainFactory>().GetDirectoryAsync("/ctl/node");

        // A local read needs no majority, so only the hold delays it until the second silo is active.
        await directory.Walk(DoozerRead.Local, null);
        Assert.Equal(2, silo.GetRequiredService<Runtime.Placement.NodeLocator>().ActiveNodes().Count);
    }

    private static Task InGrainAsync(IServiceProvider silo, Func<ScriptedGrain, Task> run) =>
        silo.GetRequiredService<IGrainFactory>().GetGrain<IScriptedGrain>($"{Guid.NewGuid()}").RunAsync(run);

    private ISiloBuilder Observe(ISiloBuilder silo) => silo
        .Configure<DoozerClientOptions>(client => client.RequestTimeout = ShortTimeout)
        .ConfigureLogging(logging => logging.AddProvider(_log));

    private Task UntilLoggedAsync(string start) => _log.UntilAsync(line => line.StartsWith(start, StringComparison.Ordinal));

    private async Task<DoozerTestCluster> CreateStoppedClusterAsync()
    {
        var cluster = await TestCluster.StartWithElectionsAsync(2, options =>
        {
            options.OnDisk = true;
            options.ConfigureSilo = silo => _configure?.Invoke(silo);
        });
        await cluster.KillNodeAsync(1);
        await cluster.KillNodeAsync(0);
        return cluster;
    }

    private sealed class Starter(Func<Task> start) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => start();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class StopHook : ILifecycleParticipant<ISiloLifecycle>
    {
        public Func<Task> Run { get; set; } = () => Task.CompletedTask;

        public void Participate(ISiloLifecycle lifecycle) =>
            lifecycle.Subscribe<StopHook>(ServiceLifecycleStage.Active, _ => Task.CompletedTask, _ => Run());
    }
}
