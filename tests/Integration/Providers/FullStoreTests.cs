using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Doozer.Integration.Tests;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;

namespace Orleans.Doozer.Providers.Tests;

public sealed class FullStoreTests
{
    [Fact]
    public async Task Lock_InAFullStore_IsTakenAndReleased()
    {
        await using var store = await CountedStore.StartAsync(maxStoreBytes: 5_000);
        await store.Client.SetAsync("/large", new string('n', 10_000), Revision.Clobber);
        await Assert.ThrowsAnyAsync<DoozerException>(() => store.Client.SetAsync("/small", "1", Revision.Clobber));

        await (await store.Client.AcquireLockAsync("a")).DisposeAsync();

        Assert.False((await store.Client.StatAsync("/lock/a")).IsDirectory);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Membership_InAFullStore_DeclaresAKilledSiloDeadAndAdmitsANewOne()
    {
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = 5_000);
        await cluster.Client.SetAsync("/large", new string('n', 10_000), Revision.Clobber);
        using var survivor = await StartAsync();
        var table = survivor.Services.GetRequiredService<IMembershipTable>();

        // A killed silo leaves an active row and a closed port. A silo in this process cannot stop without updating its row.
        var killed = await ReadAsync(AddressOf(survivor));
        killed.SiloAddress = SiloAddress.New(IPAddress.Loopback, TestPorts.Take(), generation: 1);
        Assert.True(await table.InsertRowAsync(killed, (await table.ReadAllAsync(default)).Version.Next(), default));
        await Wait.UntilAsync(async () => (await ReadAsync(killed.SiloAddress)).Status == SiloStatus.Dead, "it is declared dead");

        // With these short probes, two running silos could evict each other on a busy machine.
        await survivor.StopAsync();
        using var added = await StartAsync();

        Assert.Equal(SiloStatus.Active, (await ReadAsync(AddressOf(added))).Status);
        await Assert.ThrowsAnyAsync<DoozerException>(() => cluster.Client.SetAsync("/small", "1", Revision.Clobber));
        await added.StopAsync();

        async Task<MembershipEntry> ReadAsync(SiloAddress silo) => (await table.ReadRowAsync(silo, default)).Members[0].Item1;

        Task<IHost> StartAsync() => Application.StartSiloAsync(cluster.Client, "shop", Configure).WaitAsync(TestTimes.Hang);

        static SiloAddress AddressOf(IHost host) => host.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

        static void Configure(ISiloBuilder silo) => silo.UseDoozer(Application.Cluster).Configure<ClusterMembershipOptions>(
            membership => membership.ProbeTimeout = membership.TableRefreshTimeout = TimeSpan.FromMilliseconds(500));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task State_At85PercentOfTheNodesLimits_CausesAWarningAndLeavesATombstone()
    {
        using var log = new LogLines();
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = node.MaxValueBytes = 100_000);
        var activators = cluster.GetService<IActivatorProvider>(0);
        var time = TimeProvider.System;
        var storage = new DoozerGrainStorage(cluster.Client, new("shop", "carts"), new CartSerializer(), activators, time)
        {
            Rejections = new("carts", log.CreateLogger("carts"), time),
        };
        var state = new GrainState<Cart>(new() { Note = new('n', 85_000) });

        await storage.WriteStateAsync("cart", GrainId.Parse("cart/1"), state);
        await storage.ClearStateAsync("cart", GrainId.Parse("cart/1"), state);

        Assert.Contains("100000", Assert.Single(log.All), StringComparison.Ordinal);
        Assert.Equal("(cleared)", (await cluster.Client.WalkAsync("/grain/**").SingleAsync()).Text);
    }

    [Fact]
    public async Task State_ClearedInAFullStore_MakesRoom()
    {
        await using var store = await CountedStore.StartAsync(maxStoreBytes: 5_000);
        await using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var storage = new DoozerGrainStorage(
            store.Client, new("shop", "carts"), new CartSerializer(), services.GetRequiredService<IActivatorProvider>(),
            TimeProvider.System);
        await using var reminders = SingleNode.Reminders(store.Client, "shop");
        var grain = GrainId.Parse("cart/1");
        var reminder = await reminders.UpsertRow(new() { GrainId = grain, ReminderName = "tick" });
        var state = new GrainState<Cart> { State = new() { Note = new string('n', 10_000) } };
        await storage.WriteStateAsync("cart", grain, state);
        state.State = new() { Note = new string('n', 9_000) };
        await storage.WriteStateAsync("cart", grain, state);
        state.State = new() { Note = new string('n', 9_001) };
        var refused = await Assert.ThrowsAsync<OrleansException>(() => storage.WriteStateAsync("cart", grain, state));
        Assert.Contains("the store is full", refused.Message, StringComparison.Ordinal);

        Assert.True(await reminders.RemoveRow(grain, "tick", reminder!));
        await storage.ClearStateAsync("cart", grain, state);

        Assert.False(state.RecordExists);
        Assert.False((await store.Client.StatAsync("/grain")).IsDirectory);
        await storage.WriteStateAsync("cart", grain, state);
        await reminders.UpsertRow(new() { GrainId = grain, ReminderName = "tick" });
    }
}
