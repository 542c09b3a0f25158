using System.Text.Json;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests doozer status and doozer members against real nodes, some of which are killed.</summary>
[Collection(ClusterTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class StatusTests(SharedCluster shared)
{
    [Fact]
    public async Task Status_NodesDieOneAfterTheOther_ReportsItAndMembersRefusesChanges()
    {
        var cluster = await shared.StartAsync();
        await WaitForStatusAsync(
            cluster,
            summary => summary.StartsWith("3 of 3 voters reachable, leader ", StringComparison.Ordinal) && summary.EndsWith(", quorum ok", StringComparison.Ordinal));

        // The CLI discovers the other nodes from a single address.
        var table = await DoozerAsync(cluster.Nodes[1].Uri, "status");
        Assert.Equal(0, table.ExitCode);
        Assert.All(cluster.Nodes, node => Assert.Contains($"{node.Address}", table.Output, StringComparison.Ordinal));
        Assert.EndsWith(", quorum ok\n", table.Output, StringComparison.Ordinal);
        var status = await JsonAsync(cluster);
        var ids = cluster.Nodes.ConvertAll(node => IdOf(status, node));
        Assert.Equal(ids.Order(), status.GetProperty("registerKeepers").EnumerateArray().Select(keeper => keeper.GetString()!).Order());

        var leader = await cluster.FindLeaderAsync();
        var (dead, alive) = ((leader + 1) % 3, (leader + 2) % 3);
        Assert.Equal(ids[leader], status.GetProperty("leader").GetString());
        await cluster.Nodes[dead].KillAsync();
        var oneDead = await DoozerAsync(cluster.Nodes[alive].Uri, "status");
        Assert.Equal(0, oneDead.ExitCode);
        Assert.Contains("unreachable: connection refused", oneDead.Output, StringComparison.Ordinal);
        Assert.Contains("2 of 3 voters reachable, leader ", oneDead.Output, StringComparison.Ordinal);
        await RefusesToLoseTheQuorumAsync(cluster, alive);

        await cluster.Nodes[leader].KillAsync();
        var alone = await DoozerAsync(cluster.Nodes[alive].Uri, "status");
        Assert.Equal(2, alone.ExitCode);
        Assert.Contains("\nNO QUORUM: 1 of 3 voters reachable\nStart the voters that are down.", alone.Output, StringComparison.Ordinal);
        var remove = await DoozerAsync(cluster.Nodes[alive].Uri, "members", "remove", ids[dead]);
        Assert.Equal(2, remove.ExitCode);
        Assert.Contains("cannot change its voters now (NO QUORUM", remove.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await DoozerAsync(cluster.Nodes[alive].Uri, "members")).ExitCode);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Members_ADeadAndAHealthyOne_AreRemovedAndAdded()
    {
        var cluster = await shared.StartAsync();
        var status = await JsonAsync(cluster);
        var ids = cluster.Nodes.ConvertAll(node => IdOf(status, node));
        var leader = await cluster.FindLeaderAsync();
        var (dead, alive) = ((leader + 1) % 3, (leader + 2) % 3);
        await cluster.Nodes[dead].KillAsync();

        await RemovesAndAddsTheDeadOneAsync(cluster, ids[dead]);

        await cluster.Nodes[dead].StartAsync();
        await WaitForStatusAsync(cluster, summary => summary.StartsWith("3 of 3", StringComparison.Ordinal));
        await RemovesAndAddsAHealthyOneAsync(cluster, ids[alive]);
    }

    private static async Task RefusesToLoseTheQuorumAsync(DoozerdCluster cluster, int alive)
    {
        var refused = await DoozerAsync(cluster.Uri, "members", "remove", $"127.0.0.1:{cluster.Nodes[alive].Port}");

        Assert.Equal(2, refused.ExitCode);
        Assert.Matches("only 1 of 2 voters.*without a majority", refused.Error);
        Assert.Equal(3, (await JsonAsync(cluster)).GetProperty("voters").GetArrayLength());
    }

    private static async Task RemovesAndAddsTheDeadOneAsync(DoozerdCluster cluster, string dead)
    {
        var removed = await DoozerAsync(cluster.Uri, "members", "remove", dead[..8]);
        Assert.True(removed.ExitCode == 0, removed.Error);
        Assert.Contains("is no longer a voter", removed.Output, StringComparison.Ordinal);
        Assert.Contains("\n2 of 2 voters reachable", removed.Output, StringComparison.Ordinal);
        Assert.StartsWith("Warning: 2 voters tolerate no more failures than 1", removed.Error, StringComparison.Ordinal);
        Assert.Equal("true", (await DoozerAsync(cluster.Uri, "get", $"/ctl/node/{dead}/standby")).Output);
        var nodes = (await JsonAsync(cluster)).GetProperty("nodes").EnumerateArray().ToList();
        Assert.Equal((dead, "gone"), (nodes[^1].GetProperty("id").GetString(), nodes[^1].GetProperty("state").GetString()));

        var refused = await DoozerAsync(cluster.Uri, "members", "add", dead);
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("is unreachable (connection refused)", refused.Error, StringComparison.Ordinal);

        var added = await DoozerAsync(cluster.Uri, "members", "add", dead, "--force");
        Assert.True(added.ExitCode == 0, added.Error);
        Assert.Contains("\n2 of 3 voters reachable", added.Output, StringComparison.Ordinal);
        Assert.Equal(2, (await DoozerAsync(cluster.Uri, "stat", $"/ctl/node/{dead}/standby")).ExitCode);
    }

    private static async Task RemovesAndAddsAHealthyOneAsync(DoozerdCluster cluster, string voter)
    {
        var removed = await DoozerAsync(cluster.Uri, "members", "remove", voter);
        Assert.True(removed.ExitCode == 0, removed.Error);
        var node = (await JsonAsync(cluster)).GetProperty("nodes").EnumerateArray().Single(found => found.GetProperty("id").GetString() == voter);
        Assert.Equal(("standby", "healthy"), (node.GetProperty("role").GetString(), node.GetProperty("state").GetString()));

        var added = await DoozerAsync(cluster.Uri, "members", "add", voter);
        Assert.True(added.ExitCode == 0, added.Error);
        Assert.Contains("\n3 of 3 voters reachable", added.Output, StringComparison.Ordinal);
    }

    private static string IdOf(JsonElement status, DoozerdProcess node) =>
        status.GetProperty("nodes").EnumerateArray()
            .Single(found => found.GetProperty("address").GetString() == $"127.0.0.1:{node.Port}").GetProperty("id").GetString()!;

    private static Task<TimeSpan> WaitForStatusAsync(DoozerdCluster cluster, Predicate<string> holds) => Wait.UntilAsync(
        async () => holds((await JsonAsync(cluster)).GetProperty("summary").GetString()!), "the status is as expected");

    private static async Task<JsonElement> JsonAsync(DoozerdCluster cluster)
    {
        var result = await DoozerAsync(cluster.Uri, "status", "--json");
        using var document = JsonDocument.Parse(result.Output);
        return document.RootElement.Clone();
    }

    private static Task<ProgramResult> DoozerAsync(string uri, params string[] arguments) =>
        Programs.RunAsync(Programs.Doozer, arguments, uri: uri);
}
