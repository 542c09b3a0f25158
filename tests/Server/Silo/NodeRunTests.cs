using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Runtime.GrainDirectory;

namespace Doozer.Silo.Tests;

/// <summary>Tests that an embedded silo has the same parts as doozerd.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class NodeRunTests : IAsyncLifetime
{
    private readonly int[] _ports = TestPorts.Take(9);
    private readonly List<IHost> _silos = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_silos.Select(async silo =>
    {
        await silo.StopAsync(new CancellationToken(canceled: true));
        await ((IAsyncDisposable)silo).DisposeAsync();
    }));

    [Fact]
    public async Task Stop_LastSiloWithoutEndpoints_FailsItsPollsAndSendsNoFurtherCall()
    {
        using var log = new LogLines();
        var silo = await StartAsync(0, 1, builder => builder
            .ConfigureLogging(logging => logging.AddProvider(log).SetMinimumLevel(LogLevel.Warning)).Services.AddDoozerClient());
        var doozer = Get<IDoozer>(silo);
        var revision = await doozer.CreateAsync("/first", "");
        await using var changes = doozer.WatchAsync("/*", revision).GetAsyncEnumerator();
        await changes.MoveNextAsync();
        var next = changes.MoveNextAsync().AsTask();
        var grain = Get<IGrainFactory>(silo).GetGrain<IWatchGrain>(NodeGrainKeys.Create("default", Store(silo).Self.Value));
        var poll = grain.Wait(new("/never", revision, TestTimes.Hang, 1), default);
        var directPoll = Get<IGrainFactory>(silo).GetGrain<IStoreWatchGrain>("default")
            .Wait(Store(silo).Self.Value, new("/never", revision, TestTimes.Hang, 1), default);
        await doozer.RevisionAsync();

        await silo.StopAsync();

        await Assert.ThrowsAsync<SiloUnavailableException>(() => poll);
        await Assert.ThrowsAsync<SiloUnavailableException>(() => directPoll);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => next);
        Assert.Empty(log.Of("Orleans.Messaging"));
    }

    [Fact]
    public async Task StoreGrain_IsLookedUp_UsesALocalEmptyDirectory()
    {
        var silo = await StartAsync(0, 1, _ => { });

        var resolver = Assert.Single(silo.Services.GetServices<IGrainDirectoryResolver>().OfType<StoreGrainDirectory>());
        var store = Get<IGrainFactory>(silo).GetGrain<IStoreGrain>(StoreGrainKeys.Create("default", 0)).GetGrainId();
        Assert.True(resolver.TryResolveGrainDirectory(store.Type, null, out var directory));
        await directory.Register(new() { GrainId = store, SiloAddress = Get<ILocalSiloDetails>(silo).SiloAddress });
        Assert.Null(await directory.Lookup(store));
        Assert.False(resolver.TryResolveGrainDirectory(GrainType.Create("order"), null, out _));
    }

    [Fact]
    public async Task NewSilo_AtTheAddressOfAnotherClustersMember_IsFenced()
    {
        await using var first = new RegisterNode(RegisterAt(1, "FIRST", cluster: "established"));
        await first.StartAsync();
        await AddLostAcceptorAsync(first);

        var silo = await StartAsync(0, 1, AddEndpoints);
        using var stop = new CancellationTokenSource();
        first.Monitor.Host = new() { ClusterAge = () => null };
        var monitoring = first.Monitor.RunAsync(stop.Token);

        await UntilAsync(() => Get<IHostApplicationLifetime>(silo).ApplicationStopping.IsCancellationRequested, "it stops");
        var fence = Assert.IsType<RegisterConfigurationException>(Get<NodeFault>(silo).Reason);
        Assert.Equal(IdentityReason.Displaced, fence.Decision!.Reason);
        await stop.CancelAsync();
        await monitoring.ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
    }

    [Fact]
    public async Task Status_OtherNodesTakeAMembersRegisterPort_ReportsThemByTheMembersAddress()
    {
        var silos = await Task.WhenAll(Enumerable.Range(0, 3).Select(index => StartAsync(index, 3, AddEndpoints)));
        var hooks = Get<HostHooks>(silos[0]);
        var lost = Store(silos[2]).Self;
        await UntilAsync(() => hooks.RegisterAcceptors().Count() == 3, "all silos are acceptors");
        await UntilAsync(() => RegisterPlan.PeerOf(Store(silos[0]).Current, lost) is not null, "the silo has registered");
        var address = ControlFiles.Address(Store(silos[0]).Current, lost)!;
        Assert.Null(hooks.OtherClusterAt(address));

        await Get<RegisterNode>(silos[2]).DisposeAsync();
        await UntilAsync(() => hooks.IsUnresponsive(lost), "the silo is unresponsive");
        await using (var foreign = new RegisterNode(RegisterAt(2, "FOREIGN", cluster: "other")))
        {
            await foreign.StartAsync();
            await UntilAsync(() => hooks.OtherClusterAt(address) == "other", "the other cluster is noticed");
        }

        var options = RegisterAt(2, "EMPTY", cluster: null);
        options.Attach.Add(Get<RegisterNode>(silos[0]).Address);
        await using var replacement = new RegisterNode(options);
        await replacement.StartAsync();
        await Wait.UntilAsync(async () => (await hooks.FindReplaced(default)).SequenceEqual([address]), "the silo is replaced");
    }

    [Fact]
    public async Task Start_RegisterHasNoQuorum_WaitsBeforeOrleansStartsItsServices()
    {
        await using var first = new RegisterNode(RegisterAt(1, "FIRST", cluster: "established"));
        await first.StartAsync();
        await AddLostAcceptorAsync(first);
        using var log = new LogLines();

        var starting = StartAsync(2, 3, silo => silo.ConfigureLogging(logging => logging.AddProvider(log))
            .Configure<DoozerClusteringOptions>(options => options.OperationTimeout = options.CallTimeout));

        await log.UntilAsync(line => line.StartsWith("Waiting for the membership table", StringComparison.Ordinal));
        await using var host = (IAsyncDisposable)_silos[0];
        var stage = Get<ISiloLifecycleSubject>(_silos[0]).HighestCompletedStage;
        Get<IHostApplicationLifetime>(_silos[0]).StopApplication();
        _silos.Clear();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
        Assert.True(stage < ServiceLifecycleStage.RuntimeServices, $"the silo waited after stage {stage}");
    }

    private static void AddEndpoints(ISiloBuilder silo) => silo.AddDoozerEndpoints(_ => { });

    private static T Get<T>(IHost silo)
        where T : notnull => silo.Services.GetRequiredService<T>();

    private static IStoreNode Store(IHost silo) => Get<IStoreNodes>(silo).Get("default");

    private static Task<TimeSpan> UntilAsync(Func<bool> holds, string what) =>
        Wait.UntilAsync(() => Task.FromResult(holds()), what);

    private RegisterNodeOptions RegisterAt(int index, string node, string? cluster) =>
        new() { Self = NodeId.Parse(node), ClusterId = cluster, ListenEndpoint = new(IPAddress.Loopback, _ports[index]) };

    private async Task AddLostAcceptorAsync(RegisterNode first)
    {
        var options = RegisterAt(0, "LOST", cluster: null);
        options.Attach.Add(first.Address);
        await using var lost = new RegisterNode(options);
        await lost.StartAsync();
        await first.AddAcceptorAsync(lost.Self, lost.Address);
    }

    private async Task<IHost> StartAsync(int index, int count, Action<ISiloBuilder> configure)
    {
        var registers = _ports[..count].Select(port => $"127.0.0.1:{port}").ToList();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => configure(silo
            .ConfigureEndpoints(IPAddress.Loopback, _ports[3 + index], _ports[6 + index])
            .UseDoozerClustering(registers[index], registers, directory: null)
            .AddDoozer(store => store.InMemory = true)));
        var host = builder.Build();
        _silos.Add(host);
        await host.StartAsync();
        return host;
    }
}
