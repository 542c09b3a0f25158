using System.Text.Json;
using System.Text.RegularExpressions;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Ci)]
public sealed partial class FeedTests
{
    [Fact]
    public async Task Feeds_OfThreeNodes_ComeFromEachNodesOwnReport()
    {
        var time = new ExtendedTimeouts();
        await using var cluster = await StableCluster.StartAsync(3, time: time);
        var leader = await cluster.LeaderAsync();
        await using var site = await Site.StartAsync(cluster.Nodes.First(node => node.Id != leader.Id));
        using var page = await site.ConnectAsync();
        await page.SendAsync(new { type = "feeds", on = new[] { "cluster", "paxos" } });

        var nodes = (await page.ReceiveAsync("cluster")).GetProperty("nodes").EnumerateArray().ToList();
        Assert.Equal(cluster.Nodes.Select(node => node.Id.Value).Order(), nodes.Select(node => node.GetProperty("node").GetString()!));
        Assert.All(nodes, node => Assert.True(node.GetProperty("reachable").GetBoolean()));
        Assert.Equal(leader.Id.Value, nodes.Single(node => node.GetProperty("clusterRole").GetString() == "leader").GetProperty("node").GetString());
        Assert.Equal(["0", "1", "2"], nodes.Select(node => node.GetProperty("calSlot").GetString()!).Order());

        // The first frame enabled tracing, so later writes are observed at each acceptor.
        await page.ReceiveAsync("paxos");
        await site.SetAsync("/x", "voted on");
        var seen = new Dictionary<string, List<JsonElement>>();
        while (!IsComplete(seen, leader.Id.Value))
        {
            foreach (var node in (await page.ReceiveAsync("paxos")).GetProperty("nodes").EnumerateArray())
            {
                var name = node.GetProperty("node").GetString()!;
                Assert.True(node.GetProperty("reachable").GetBoolean());
                seen.TryAdd(name, []);
                seen[name].AddRange(node.GetProperty("events").EnumerateArray());
            }
        }

        foreach (var events in seen.Values)
        {
            var numbers = events.Select(happened => happened.GetProperty("n").GetInt64()).ToList();
            Assert.Equal(numbers.Distinct().Order(), numbers);
        }

        // The leader sent Accept to all voters, and each voter's own trace contains its Accepted for the same slot.
        var slot = seen[leader.Id.Value].Last(happened => Is(happened, "accept", "out")).GetProperty("slot").GetInt64();
        Assert.All(seen.Where(node => node.Key != leader.Id.Value), node =>
            Assert.Contains(node.Value, happened => Is(happened, "accepted", "out") && happened.GetProperty("slot").GetInt64() == slot));

        // The last nodes to stop wait for a majority until their timeouts expire.
        time.IsEnabled = false;

        static bool Is(JsonElement happened, string kind, string way) =>
            happened.GetProperty("kind").GetString() == kind && happened.GetProperty("way").GetString() == way;

        static bool IsComplete(Dictionary<string, List<JsonElement>> seen, string leader) =>
            seen.Count == 3
            && seen[leader].LastOrDefault(happened => happened.GetProperty("kind").GetString() == "accept") is { ValueKind: JsonValueKind.Object } accept
            && seen.Values.All(events => events.Exists(
                happened => happened.GetProperty("kind").GetString() == "accepted"
                    && happened.GetProperty("slot").GetInt64() == accept.GetProperty("slot").GetInt64()))
            && seen[leader].Exists(happened => happened.GetProperty("kind").GetString() == "decided");
    }

    [Fact]
    public async Task Series_AfterSomeLoad_HasItsRatesAndLatencies()
    {
        await using var cluster = await StableCluster.StartAsync(1, onDisk: true);
        await using var site = await Site.StartAsync(cluster.Node(0));
        using var page = await site.ConnectAsync();
        await page.SendAsync(new { type = "feeds", on = new[] { "series" } });
        await page.SendAsync(new { type = "watch", id = "w", glob = "/x" });

        // The series starts when the node is first sampled.
        var known = (await page.ReceiveAsync("series")).GetProperty("points")[0].GetProperty("at").GetInt64();
        for (var i = 0; i < 100; i++)
        {
            await site.SetAsync("/x", $"{i}");
        }

        JsonElement point = default;
        while (point.ValueKind == JsonValueKind.Undefined)
        {
            // On a busy machine a frame may hold several points, and the load need not be in the last.
            foreach (var next in (await page.ReceiveAsync("series")).GetProperty("points").EnumerateArray())
            {
                Assert.True(next.GetProperty("at").GetInt64() > known, "the feed sent a point twice");
                known = next.GetProperty("at").GetInt64();
                point = next.GetProperty("writes").GetInt64() < 5 ? point : next;
            }
        }

        Assert.InRange(point.GetProperty("writeP50").GetDouble(), 0.001, point.GetProperty("writeP99").GetDouble());
        Assert.InRange(point.GetProperty("syncP50").GetDouble(), 0.001, point.GetProperty("syncP99").GetDouble());
        Assert.True(point.GetProperty("syncs").GetInt64() > 0);
        Assert.True(point.GetProperty("revisions").GetInt64() > 0);
        Assert.Equal(0, point.GetProperty("writeFailures").GetInt64());
    }

    [Fact]
    public async Task Metrics_AfterAWrite_ArePrometheusTextThatCountsIt()
    {
        await using var cluster = await StableCluster.StartAsync(1);
        await using var site = await Site.StartAsync(cluster.Node(0));
        await site.SetAsync("/x", "1");
        using var response = await site.GetAsync("/metrics");
        var lines = (await response.Content.ReadAsStringAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.StartsWith("text/plain", response.Content.Headers.ContentType!.ToString(), StringComparison.Ordinal);
        Assert.All(lines, line => Assert.True(line.StartsWith('#') || Sample().IsMatch(line), line));
        Assert.Contains(lines, line => line.StartsWith("doozer_write_duration_seconds_count{", StringComparison.Ordinal)
            && line.Contains("outcome=\"ok\"", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.StartsWith("doozer_store_revision{", StringComparison.Ordinal)
            && line.Contains("store=\"default\"", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.StartsWith("dotnet_gc_", StringComparison.Ordinal));
    }

    [GeneratedRegex("""^[a-zA-Z_:][a-zA-Z0-9_:]*(\{([a-zA-Z_][a-zA-Z0-9_]*="[^"]*",?)*\})? (-?[0-9.eE+-]+|NaN|[+-]Inf)( [0-9]+)?$""")]
    private static partial Regex Sample();
}
