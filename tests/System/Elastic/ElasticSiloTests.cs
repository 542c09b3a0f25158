using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.SystemTests.Drills;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Elastic;

[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class ElasticSiloTests : IAsyncLifetime
{
    private readonly ScratchDirectory _root = new();
    private readonly int[] _ports = TestPorts.TakeForDoozerd(8);
    private readonly Dictionary<int, IHost> _silos = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync([.. _silos.Keys]);
        _root.Dispose();
    }

    [Fact]
    public async Task RoutingSilo_StartsFirstAndAllStorageSilosAreReplaced_KeepsWorking()
    {
        await Task.WhenAll(StartAsync(Silo(6) with { Role = Role.Routing }), StartAsync(Silo(0), Silo(1), Silo(2)));
        await DoozerAsync(0, "status", "--wait");
        await UseEveryFeatureAsync(6);
        Assert.Equal(3, ControlFiles.Nodes(Store(0).Current).Count);
        await using var held = await Get<IDoozer>(6).AcquireLockAsync("held");

        await StartAsync(Silo(3), Silo(4), Silo(5));
        await StopAsync(0, 1, 2);

        await StartAsync(Silo(7) with { Role = Role.Routing, Peers = Addresses(3..6) });
        await UseEveryFeatureAsync(6);
        Assert.True((await held.Transaction().CommitAsync()).Succeeded);
        await UntilAsync(() => Get<RegisterNode>(6).Acceptors.Count(peer => Store(3).Status.Voters.Contains(peer.Node)) >= 2);
        Assert.DoesNotContain((await Get<RegisterNode>(7).ReadAsync()).Acceptors, peer => peer.Node == Get<RegisterNode>(6).Self);
    }

    [Fact]
    public async Task RoutingSilo_IsActiveBeforeAnyStorageSilo_ItsCallsWait()
    {
        await using var table = await DoozerdCluster.StartAsync(1);
        var job = new TaskCompletionSource();
        _silos[1] = Build(Silo(1) with { Role = Role.Routing, Table = table.Uri }, silo =>
        {
            silo.Services.Configure<DoozerClientOptions>(client => client.RequestTimeout = TestTimes.Hang);
            silo.Services.AddSingleton(job).AddScheduledJob<SignalJob>("signal", "* * * * * *");
        });
        await _silos[1].StartAsync().WaitAsync(TestTimes.Hang);
        var write = Get<IDoozer>(1).CreateAsync("/early", "x");

        await StartAsync(Silo(0) with { Table = table.Uri });

        Assert.True((await write).IsFile);
        await job.Task.WaitAsync(TestTimes.Hang);
        await UseEveryFeatureAsync(1);
        await StopAsync(1);
        await StopAsync(0);
    }

    [Fact]
    public async Task MembersRemove_Voter_LeavesAllStoresAndTheRegisterAndIsForgotten()
    {
        await StartAsync(Silo(0), Silo(1), Silo(2));
        await DoozerAsync(0, "status", "--wait");
        await StartAsync(Silo(3));
        var removed = Store(1).Self;
        IStoreNode[] stores = [Store(0), Store(0, "prices")];

        await DoozerAsync(0, "members", "remove", removed.Value);

        Assert.DoesNotContain((await Get<RegisterNode>(0).ReadAsync()).Acceptors, peer => peer.Node == removed);
        await DoozerAsync(0, "--store", "prices", "rev");
        Assert.DoesNotContain(removed, ControlFiles.Voters(stores[1].Current));
        await StopAsync(1);
        await UntilAsync(() => stores.All(store => !ControlFiles.Nodes(store.Current).Contains(removed)));
        await StartAsync(Silo(1));
        await UntilAsync(() => stores.All(store => ControlFiles.Address(store.Current, removed) is not null));
        Assert.All(stores, store => Assert.True(ControlFiles.IsStandby(store.Current, removed)));
    }

    [Fact]
    public async Task NewStore_ListedOnlyByNewSilos_IsCreatedOnceTheOldOneHasLeft()
    {
        await StartAsync(Silo(0) with { Peers = Addresses(..1), OtherStores = [] });
        var starting = StartAsync(Silo(1) with { Peers = Addresses(..1) });
        var lastFile = $"/ctl/node/{Get<RegisterNode>(1).Self}/register";
        await UntilAsync(() => ControlFiles.Text(Store(0).Current, lastFile) is not null);
        Assert.False(Store(1, "prices").HasJoined);

        await StopAsync(0);

        await starting;
        await UntilAsync(() => Store(1, "prices").HasJoined);
        await Get<IGrainFactory>(1).GetDoozer("prices").CreateAsync("/tea", "2");
        await StopAsync(1);
        await StartAsync(Silo(1));
        Assert.Equal("2", (await Get<IGrainFactory>(1).GetDoozer("prices").GetAsync("/tea"))!.Text);
    }

    private static IHost Build(NodePlan plan, Action<ISiloBuilder> configure) =>
        Host.CreateEmptyApplicationBuilder(new()).UseOrleans(silo => configure(silo.Apply(plan))).Build();

    private static Task<TimeSpan> UntilAsync(Func<bool> holds) => Wait.UntilAsync(holds, "the silos agree");

    private async Task UseEveryFeatureAsync(int silo)
    {
        var doozer = Get<IDoozer>(silo);
        var revision = await doozer.SetAsync("/shop/key", "value", Revision.Clobber);
        Assert.Equal("/shop/key", (await doozer.WaitAsync("/shop/*", revision).WaitAsync(TestTimes.Hang)).Path);
        Assert.True((await Get<IGrainFactory>(silo).GetDoozer("prices").NopAsync()).IsFile);
        var directory = await Get<IGrainFactory>(silo).GetDirectoryAsync("/shop");
        Assert.Equal("value", Assert.Single((await directory.Walk(default, null)).Entries).Text);

        var grain = GrainId.Create("order", $"{revision}");
        var read = new GrainState<string>();
        await Get<IGrainStorage>(silo).WriteStateAsync("state", grain, new GrainState<string>("placed"));
        await Get<IGrainStorage>(silo).ReadStateAsync("state", grain, read);
        Assert.Equal("placed", read.State);
        var reminders = Get<IReminderTable>(silo);
        await reminders.UpsertRow(
            new() { GrainId = grain, ReminderName = "pay", StartAt = DateTime.UtcNow.AddDays(1), Period = TimeSpan.FromDays(1) });
        Assert.NotNull(await reminders.ReadRow(grain, "pay"));
    }

    private NodePlan Silo(int index) => new()
    {
        Hosts = Hosts.Individual,
        Port = _ports[index],
        Peers = Addresses(..3),
        Home = _root.Below($"{index}"),
        OtherStores = ["prices"],
        VoterTimeoutSeconds = 8,
        ElectionTimeoutMs = 1000,
        ConnectTimeoutSeconds = 15,
    };

    private string[] Addresses(Range silos) => [.. _ports[silos].Select(port => $"127.0.0.1:{port}")];

    private T Get<T>(int silo)
        where T : notnull => _silos[silo].Services.GetRequiredService<T>();

    private IStoreNode Store(int silo, string name = "default") => Get<IStoreNodes>(silo).Get(name);

    private Task StartAsync(params NodePlan[] silos) => Task.WhenAll(silos.Select(silo =>
    {
        var host = Build(silo, _ => { });
        _silos[Array.IndexOf(_ports, silo.Port)] = host;
        return host.StartAsync().WaitAsync(TestTimes.Hang);
    }));

    private Task StopAsync(params int[] silos) => Task.WhenAll(silos.Select(async silo =>
    {
        _silos.Remove(silo, out var host);
        await host!.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }));

    private async Task<string> DoozerAsync(int silo, params string[] arguments)
    {
        var result = await Programs.RunAsync(Programs.Doozer, arguments, uri: $"doozer:?ca=127.0.0.1:{_ports[silo]}");
        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        return result.Output;
    }

    private sealed class SignalJob(TaskCompletionSource signal) : IScheduledJob
    {
        public Task RunAsync(ScheduledRun run, CancellationToken stopping) => Task.FromResult(signal.TrySetResult());
    }
}
