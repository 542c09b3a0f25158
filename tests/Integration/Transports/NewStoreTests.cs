using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>The only node is restarted after its data directory is deleted. Its running clients see a different store.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class NewStoreTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-new-store-").FullName;
    private string _data = "old";

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Clients_StoreIsBootstrappedAgain_WatchesReportItAndOtherCallsRecover()
    {
        await using var cluster = await TestCluster.StartAsync(1, options =>
        {
            options.OnDisk = true;
            options.ConfigureNode = (_, node) => node.DataDirectory = Path.Combine(_root, _data);
        });
        var doozer = cluster.Client;
        await doozer.CreateAsync("/config/color", "red");
        for (var number = 0; number < 20; number++)
        {
            await doozer.NopAsync();
        }

        using var settings = (ConfigurationRoot)new ConfigurationBuilder().AddDoozer(doozer, "/config").Build();
        var watched = doozer.WaitAsync("/x", (await doozer.RevisionAsync()).Next);
        await using var leaders = doozer.WatchLeaderAsync("boss").GetAsyncEnumerator();
        var before = await doozer.CampaignAsync("boss", Bytes.Of("before"));
        await UntilLeadsAsync("before");

        // Otherwise the node would wait for the store that was lost with the disk.
        var table = cluster.GetService<IMembershipTable>(0);
        var name = cluster.GetService<IOptions<ClusterOptions>>(0).Value.ClusterId;
        await cluster.StopNodeAsync(0);
        await table.DeleteMembershipTableEntriesAsync(name, default);
        _data = "new";
        await cluster.StartNodeAsync(0);
        await doozer.CreateAsync("/config/color", "blue");

        var problem = await Assert.ThrowsAsync<DoozerTooLateException>(() => watched.WaitAsync(TestTimes.Hang));
        Assert.StartsWith("this is another store", problem.Message, StringComparison.Ordinal);
        await cluster.UntilAsync(() => settings["color"] == "blue", "the settings were not reloaded");

        // The new store does not know the previous lock's lease, and the client may not have noticed yet.
        await using var after = await doozer.CampaignAsync("boss", Bytes.Of("after")).WaitAsync(TestTimes.Hang);
        await before.DisposeAsync();
        await UntilLeadsAsync("after");
        Assert.True((await after.Lock.Transaction().CommitAsync()).Succeeded);

        async Task UntilLeadsAsync(string leader)
        {
            while (leaders.Current?.Text != leader)
            {
                Assert.True(await leaders.MoveNextAsync().AsTask().WaitAsync(TestTimes.Hang));
            }
        }
    }
}
