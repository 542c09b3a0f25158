using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Integration.Tests.Grains;
using Orleans.Doozer.TestingHost;
using Orleans.TestingHost;
using Xunit.Abstractions;

namespace Orleans.Doozer.Integration.Tests.TestingHost;

/// <summary>The test cluster's nodes and ports, and Orleans' own test clusters.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class TestClusterTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task StartAsync_Returned_EveryNodeHasWrittenItsOwnFiles(int nodes)
    {
        await using var cluster = await TestCluster.StartAsync(nodes);

        foreach (var node in cluster.Nodes)
        {
            var view = node.Store.Current;
            Assert.True(view.Get($"/ctl/node/{node.Id}/writable").Revision.IsFile);
            Assert.True(view.Get($"/ctl/ns/local/{node.Id}").Revision.IsFile);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ConnectionString_OnEachTransport_LeadsToTheDefaultStore(bool isTcp)
    {
        var cluster = await TestCluster.WithElections.Value;
        var path = SharedCluster.NewDirectory();
        await using var client = DoozerClient.Connect(cluster.ConnectionString, new() { SinglePort = isTcp });

        var revision = await client.SetAsync(path, "a", Revision.Missing);

        Assert.Equal(revision, (await cluster.Client.GetAsync(path))!.Revision);
        Assert.Equal("a", (await client.WaitAsync(path, revision)).Text);
        Assert.Equal(isTcp, client.Grains?.Invoke() is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Leader_KilledAndRestarted_KeepsItsLocksHeldAndRejoinsAllStores(bool onDisk)
    {
        await using var cluster = await TestCluster.StartWithElectionsAsync(3, options =>
        {
            options.OnDisk = onDisk;
            options.Log = output.WriteLine;
        });
        await using var store = await cluster.CreateStoreAsync(output.WriteLine);
        var client = store.Connect().Client;
        var leader = await cluster.LeaderAsync();
        var lease = await cluster.ClientOf(leader.Index).TakeLeaseAsync(TestCluster.LongLease);
        await cluster.InGrainAsync(grain => { grain.Deactivating = () => lease.DisposeAsync().AsTask(); }, leader.Index);
        await client.SetAsync("/before", "", Revision.Missing);

        await cluster.KillNodeAsync(leader.Index);

        Assert.NotNull(await cluster.Client.GetAsync(lease.Id.Path));
        await client.SetAsync("/during", "", Revision.Missing);
        var node = await cluster.StartNodeAsync(leader.Index);
        var replica = node.GetStore(store.Name);
        await store.UntilAsync(() => replica.HasJoined && replica.Status.Voters.Contains(node.Id));
        await cluster.StopNodeAsync((leader.Index + 1) % 3);
        Assert.Equal(["before", "ctl", "during"], await store.Client.ListAsync("/"));
        Assert.Equal(onDisk, node.Id == leader.Id);
    }

    [Fact]
    public async Task RoutingSilo_Added_UsesTheDefaultStoreWithItsFaultsAndClock()
    {
        var lines = new ConcurrentQueue<string>();
        await using var cluster = await TestCluster.StartAsync(1, options => options.Log = lines.Enqueue);
        var silo = await cluster.AddRoutingSiloAsync();
        var doozer = silo.ServiceProvider.GetRequiredService<IDoozer>();
        var before = await doozer.GetTimeAsync();

        await cluster.DefaultStore.AdvanceTimeAsync(TimeSpan.FromDays(2));
        cluster.DefaultStore.MakeOutcomeUnknown("/a");

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => doozer.SetAsync("/a", "", Revision.Missing));
        Assert.True((await cluster.Client.GetAsync("/a"))!.Time > before.AddDays(1));
        Assert.Single(await doozer.ListAsync("/ctl/node"));
        Assert.Throws<InvalidOperationException>(cluster.DefaultStore.LoseQuorum);
        Assert.NotEmpty(lines);
    }

    [Fact]
    public async Task AddRoutingSiloAsync_ManifestsAreDelayed_TimesOutOrReturnsASiloThatCanCallTheStore()
    {
        var delay = Task.CompletedTask;
        var arrival = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await TestCluster.StartAsync(
            1, options => options.ConfigureSilo = silo => silo.AddIncomingGrainCallFilter(DelayManifestsAsync));
        delay = arrival.Task;
        cluster.Options.StartTimeout = TimeSpan.Zero;

        var failure = await Record.ExceptionAsync(() => cluster.AddRoutingSiloAsync());
        arrival.SetResult();
        cluster.Options.StartTimeout = TestTimes.Hang;
        var routing = await cluster.AddRoutingSiloAsync();

        Assert.Contains("manifest", Assert.IsType<TimeoutException>(failure).Message, StringComparison.Ordinal);
        var root = routing.ServiceProvider.GetRequiredService<IGrainFactory>().GetGrain<IDirectoryGrain>("/ctl");
        Assert.NotEmpty((await root.Walk(DoozerRead.Linearizable, null)).Entries);

        async Task DelayManifestsAsync(IIncomingGrainCallContext call)
        {
            if (call.InterfaceName.Contains("Manifest", StringComparison.Ordinal))
            {
                await delay;
            }

            await call.Invoke();
        }
    }

    [Fact]
    public async Task StartAsync_SeveralNodes_StartsEachSiloAfterThePreviousOne()
    {
        var startedBefore = new ConcurrentQueue<int>();
        var started = 0;

        await using var cluster = await DoozerTestCluster.StartAsync(3, options => options.ConfigureSilo = silo =>
        {
            startedBefore.Enqueue(Volatile.Read(ref started));
            silo.AddStartupTask((_, _) => Task.FromResult(Interlocked.Increment(ref started)));
        });

        Assert.Equal([0, 1, 2], startedBefore);
    }

    [Fact]
    public async Task InProcessTestCluster_WithDoozer_HasThreeVotersAtTheFirstWrite()
    {
        var builder = new InProcessTestClusterBuilder().AddDoozer();
        builder.Options.ConfigureFileLogging = false;
        await using var cluster = builder.Build();
        await cluster.DeployAsync();

        await AssertThreeVotersAsync(cluster.Client);
    }

    [Fact]
    public async Task OrleansTestCluster_WithDoozer_HasThreeVotersAtTheFirstWrite()
    {
        var builder = new TestClusterBuilder().AddDoozer();
        builder.Options.ConfigureFileLogging = false;
        await using var cluster = builder.Build();
        await cluster.DeployAsync();

        await AssertThreeVotersAsync(cluster.Client);
    }

    private static async Task AssertThreeVotersAsync(IClusterClient client)
    {
        var doozer = client.ServiceProvider.GetRequiredService<IDoozer>();
        var first = await doozer.SetAsync("/a", "", Revision.Missing);
        Assert.Equal(3, await doozer.WalkAsync("/ctl/cal/*", DoozerRead.At(first)).CountAsync(slot => !slot.Value.IsEmpty));
    }
}
