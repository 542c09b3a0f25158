using System.Net;
using System.Text.Json;
using Orleans.Doozer.TestingHost;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class HistoryTests
{
    [Fact]
    public async Task History_OfAFile_IsItsChangesNewestFirst()
    {
        await using var cluster = await QuietAsync(1000);
        await using var site = await Site.StartAsync(cluster.Node(0));
        var one = await site.SetAsync("/x", "one");
        await site.SetAsync("/other", "noise");
        var two = await site.SetAsync("/x", "two");
        var gone = await site.DeleteAsync("/x");
        var three = await site.SetAsync("/x", "three");
        var all = await site.GetJsonAsync("/api/history?path=/x");
        Assert.Equal([three, gone, two, one], Revisions(all));
        Assert.Equal(["three", null, "two", "one"], all.GetProperty("versions").EnumerateArray().Select(Value));
        Assert.False(all.GetProperty("more").GetBoolean());

        var page = await site.GetJsonAsync("/api/history?path=/x&limit=2");
        Assert.True(page.GetProperty("more").GetBoolean());
        Assert.Equal([three, gone], Revisions(page));
        var rest = await site.GetJsonAsync($"/api/history?path=/x&limit=2&before={gone}");
        Assert.Equal([two, one], Revisions(rest));
        Assert.False(rest.GetProperty("more").GetBoolean());
        Assert.Empty(Revisions(await site.GetJsonAsync("/api/history?path=/never")));
    }

    [Fact]
    public async Task Changes_OfBusyFilesAndLocks_AreTheNewestOfEachApplicationFile()
    {
        await using var cluster = await QuietAsync(5000);
        await using var site = await Site.StartAsync(cluster.Node(0));
        var old = await site.SetAsync("/app/old", "1");
        for (var i = 0; i < 1500; i++)
        {
            await site.SetAsync(i % 2 == 0 ? "/lock/x/1" : "/app/busy", $"{i}");
        }

        await site.SetAsync("/app/gone", "1");
        var gone = await site.DeleteAsync("/app/gone");

        var changes = (await site.GetJsonAsync("/api/changes")).GetProperty("changes").EnumerateArray().ToList();

        Assert.Equal(["/app/gone", "/app/busy", "/app/old"], changes.Select(change => change.GetProperty("path").GetString()!));
        Assert.Equal([2, 750, 1], changes.Select(change => change.GetProperty("changes").GetInt32()));
        Assert.Equal((gone, old), (changes[0].GetProperty("revision").GetInt64(), changes[2].GetProperty("revision").GetInt64()));
        Assert.True(changes.All(change => change.TryGetProperty("time", out _)));
        Assert.Equal("/lock/x/1", Assert.Single((await site.GetJsonAsync("/api/changes?glob=/lock/**&limit=1")).GetProperty("changes").EnumerateArray()).GetProperty("path").GetString());
    }

    [Fact]
    public async Task History_Compacted_ReportsIt()
    {
        await using var cluster = await QuietAsync(20);
        await using var site = await Site.StartAsync(cluster.Node(0));
        var still = await site.SetAsync("/still", "old");
        var first = await site.SetAsync("/x", "first");
        for (var i = 0; i < 30; i++)
        {
            await site.SetAsync("/noise", $"{i}");
        }

        var second = await site.SetAsync("/x", "second");
        var changed = await site.GetJsonAsync("/api/history?path=/x");
        Assert.Equal([second, first], Revisions(changed));
        Assert.True(changed.GetProperty("versions")[1].GetProperty("beforeHistory").GetBoolean());
        var unchanged = await site.GetJsonAsync("/api/history?path=/still");
        Assert.Equal([still], Revisions(unchanged));
        Assert.True(unchanged.GetProperty("versions")[0].GetProperty("beforeHistory").GetBoolean());

        // Files unchanged since then remain readable, as do values from before the first retained change.
        foreach (var (path, revision, value) in new[] { ("/still", still, "old"), ("/still", first, "old"), ("/x", first, "first") })
        {
            using var raw = await site.GetAsync($"/api/raw?path={path}&revision={revision}");
            Assert.Equal(value, await raw.Content.ReadAsStringAsync());
        }

        foreach (var address in new[] { $"/api/tree?revision={first}", $"/api/events?from={first}", $"/api/raw?path=/x&revision={still}" })
        {
            using var response = await site.GetAsync(address);
            var body = await AccessTests.RequireRefusalAsync(response, HttpStatusCode.Gone, "tooLate");
            Assert.Equal(changed.GetProperty("oldest").GetInt64(), body.GetProperty("error").GetProperty("oldest").GetInt64());
        }
    }

    [Fact]
    public async Task Events_Paginated_ReturnsEachExactlyOnce()
    {
        await using var cluster = await QuietAsync(1000);
        await using var site = await Site.StartAsync(cluster.Node(0));
        var written = new List<long>();
        for (var i = 0; i < 25; i++)
        {
            written.Add(await site.SetAsync($"/in/{i % 3}", $"{i}"));
            await site.SetAsync("/out", "noise");
        }

        var seen = new List<long>();
        for (long from = 1, at = long.MaxValue; from <= at;)
        {
            var page = await site.GetJsonAsync($"/api/events?glob=/in/*&from={from}&limit=4");
            seen.AddRange(page.GetProperty("events").EnumerateArray().Select(change => change.GetProperty("revision").GetInt64()));
            (from, at) = (page.GetProperty("next").GetInt64(), page.GetProperty("at").GetInt64());
        }

        Assert.Equal(written, seen);
    }

    private static Task<DoozerTestCluster> QuietAsync(int history) =>
        StableCluster.StartAsync(1, (_, node) => node.History = history);

    private static IEnumerable<long> Revisions(JsonElement reply) =>
        reply.GetProperty("versions").EnumerateArray().Select(version => version.GetProperty("revision").GetInt64());

    private static string? Value(JsonElement version) =>
        version.TryGetProperty("value", out var value) ? value.GetString() : null;
}
