using System.IO.Compression;
using System.Text.Json.Nodes;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs doozerd with several stores.</summary>
public sealed class SeveralStoresTests
{
    private static readonly string[] Stores = ["default", "a", "b", "c", "d"];

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task BackupOfAllStores_WhileOnlyAJoinedNodeListsANewStore_IncludesIt()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        await cluster.Nodes[2].KillAsync();
        cluster.Replace(2, "--stores", "default,state");
        await cluster.StartNodesAsync();
        await PutAsync(cluster.Nodes[2].Uri, "state");
        var backup = Path.Combine(cluster.Root, "backup");

        await SucceedAsync(cluster.Nodes[0].Uri, "backup", backup);

        using var archive = await ZipFile.OpenReadAsync(backup);
        Assert.Equal(["default.backup", "state.backup"], archive.Entries.Select(entry => entry.Name));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task NewStore_AddedByARollingRestart_BlocksOnlyTheWaitThatIncludesIt()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        for (var node = 0; node < 3; node++)
        {
            await SucceedAsync(cluster.Uri, "status", "--wait", "--except", "state", "--timeout", "60s");
            await cluster.Nodes[node].StopAsync();
            cluster.Replace(node, "--stores", "default,state");
            await cluster.Nodes[node].StartAsync();
            if (node == 0)
            {
                var result = await Programs.RunAsync(Programs.Doozer, ["status", "--wait", "--timeout", "1s"], uri: cluster.Uri);
                Assert.Equal(2, result.ExitCode);
            }
        }

        var status = await Programs.RunAsync(
            Programs.Doozer, ["status", "--wait", "--except", "stat", "--timeout", "60s"], uri: cluster.Uri);
        Assert.Equal(0, status.ExitCode);
        Assert.Single(status.Error.Split('\n'), line => line.Contains("--except stat has no effect", StringComparison.Ordinal));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Grain_StateIsInAnotherStore_IsFoundAndNamesThatStore()
    {
        const string State = "/grain/shop/Default/cart%2Fk7/state";
        var plan = ClusterPlan.OnLoopback(1) with { Options = ["--stores", "default,a"] };
        await using var cluster = await DoozerdCluster.StartAsync(plan);
        await SucceedAsync(cluster.Uri, "--store", "a", "put", State, "9");

        var found = await SucceedAsync(cluster.Uri, "grain", "cart/k7");

        Assert.StartsWith($"state {State} (--store a)\n", found, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task NewStore_FirstListedByAStandbyThatWasRemovedWhileDown_GivesItNoVote()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        var standby = (await SucceedAsync(cluster.Nodes[2].Uri, "self")).Trim();
        await cluster.Nodes[2].StopAsync();
        await SucceedAsync(cluster.Uri, "members", "remove", "--force", standby);

        cluster.Replace(2, "--stores", "default,state");
        await cluster.Nodes[2].StartAsync();
        await cluster.Nodes[1].KillAsync();
        cluster.Replace(1, "--stores", "default,state");
        await cluster.Nodes[1].StartAsync();

        string[] read = ["--store", "state", "get", $"/ctl/node/{standby}/standby"];
        await Wait.UntilAsync(
            async () => (await Programs.RunAsync(Programs.Doozer, read, uri: cluster.Nodes[1].Uri)).Output == "true",
            "the node is a standby in the new store");
        var voters = await SucceedAsync(cluster.Nodes[1].Uri, "--store", "state", "get", "/ctl/cal/0");
        Assert.NotEqual(standby, voters);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task NewStore_OnlyADiscardedNewNodeListedIt_IsCreatedByTheRollout()
    {
        await using var cluster = new DoozerdCluster(ClusterPlan.OnLoopback(1));
        await cluster.StartNodesAsync();
        var plan = ClusterPlan.OnLoopback(1) with { Options = ["-a", $"{cluster.Nodes[0].Address}", "--stores", "default,state"] };
        await using (var canary = new DoozerdCluster(plan))
        {
            await canary.Nodes[0].StartAsync();
            await canary.Nodes[0].StopAsync();
        }

        await cluster.Nodes[0].KillAsync();
        cluster.Replace(0, "--stores", "default,state");
        await cluster.Nodes[0].StartAsync();

        await PutAsync(cluster.Uri, "state");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task FiveStores_OnFiveNodes_AreSpreadEvenlyAndSurviveRestoreAndRecovery()
    {
        var web = TestPorts.Take(1)[0];
        await using var cluster = new DoozerdCluster(
            ClusterPlan.OnLoopback(5) with { Options = ["--stores", string.Join(',', Stores)], Web = web });
        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        await Task.WhenAll(Stores.Select(store => PutAsync(cluster.Uri, store)));
        await RequireSpreadAndWholeAsync(cluster);
        using var http = new HttpClient();
        Assert.Equal("d", await http.GetStringAsync(new Uri($"http://127.0.0.1:{web}/stores/d/api/raw?path=/name")));

        var backup = Path.Combine(cluster.Root, "backup");
        await SucceedAsync(cluster.Uri, "backup", "--all", backup);
        await ReplaceClusterAsync(cluster, lostDisks: [0, 1, 2, 3, 4], "restore", backup);
        await RequireSpreadAndWholeAsync(cluster);

        var survivor = (await SucceedAsync(cluster.Nodes[0].Uri, "self")).Trim();
        await ReplaceClusterAsync(cluster, lostDisks: [1, 2, 3, 4], "recover", "--yes", survivor);
        await RequireSpreadAndWholeAsync(cluster);
    }

    private static async Task ReplaceClusterAsync(DoozerdCluster cluster, int[] lostDisks, params string[] command)
    {
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        Array.ForEach(lostDisks, cluster.Wipe);
        var result = await cluster.RunCommandAsync(0, command);
        Assert.True(result.ExitCode == 0, result.Error);
        await cluster.Nodes[0].StartAsync();
        await Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.StartAsync()));
    }

    private static async Task RequireSpreadAndWholeAsync(DoozerdCluster cluster)
    {
        await Wait.UntilAsync(() => IsSpreadAsync(cluster), "each node has three votes and leads one store");
        await SucceedAsync(cluster.Uri, "status", "--wait", "--timeout", "60s");
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(Stores, await Task.WhenAll(Stores.Select(store => SucceedAsync(node.Uri, "--store", store, "get", "/name"))));
        }
    }

    private static async Task<bool> IsSpreadAsync(DoozerdCluster cluster)
    {
        var leaders = new HashSet<string>();
        var votes = new List<string>();
        foreach (var store in Stores)
        {
            var result = await Programs.RunAsync(Programs.Doozer, ["--store", store, "status", "--json"], uri: cluster.Uri);
            if (result.ExitCode != 0)
            {
                return false;
            }

            var status = JsonNode.Parse(result.Output)!;
            leaders.Add((string)status["leader"]!);
            votes.AddRange(status["voters"]!.AsArray().GetValues<string>());
        }

        return leaders.Count == 5 && votes.Count == 15 && votes.CountBy(voter => voter).All(voter => voter.Value == 3);
    }

    private static Task<TimeSpan> PutAsync(string uri, string store) => Wait.UntilAsync(
        async () => (await Programs.RunAsync(Programs.Doozer, ["--store", store, "put", "/name", store], uri: uri)).ExitCode == 0,
        $"the store {store} accepts a write");

    private static async Task<string> SucceedAsync(string uri, params string[] arguments)
    {
        var result = await Programs.RunAsync(Programs.Doozer, arguments, uri: uri);
        Assert.True(result.ExitCode == 0, result.Error);
        return result.Output;
    }
}
