using System.Text;
using System.Text.Json;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class LockTests(OneNode one)
{
    private static readonly DateTimeOffset Since = new(2026, 12, 17, 21, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task Locks_ThousandsOfWaiters_ListsTheFirstAndCountsAll()
    {
        await using var site = await Site.StartAsync(one.Node);
        await using var lease = await one.Cluster.Client.TakeLeaseAsync(TimeSpan.FromMinutes(1));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ =>
        {
            var transaction = one.Cluster.Client.Transaction();
            for (var i = 0; i < 100; i++)
            {
                transaction.Append("/lock/many", LockFile.Format(Since, new string('<', 300)), lease.Id);
            }

            return transaction.CommitAsync();
        }));

        var many = await FindAsync(site, "/lock/many");

        Assert.Equal(("lock", 10_000, 9_999), (Text(many, "kind"), many.GetProperty("count").GetInt32(), many.GetProperty("waiting").GetInt32()));
        var queue = many.GetProperty("queue").EnumerateArray().ToList();
        Assert.Equal(["holds", .. Enumerable.Repeat("waits", 9)], queue.Select(place => Text(place, "state")));
        Assert.Equal((Since.ToUnixTimeMilliseconds(), 256), (queue[0].GetProperty("since").GetInt64(), Text(queue[0], "owner").Length));
        Assert.Equal(queue.Select(place => place.GetProperty("revision").GetInt64()).Order(), queue.Select(place => place.GetProperty("revision").GetInt64()));
        var held = queue[0].GetProperty("lease");
        Assert.Equal((lease.Id.ToString(), 60_000), (Text(held, "id"), held.GetProperty("timeMs").GetInt32()));
        Assert.InRange(held.GetProperty("leftMs").GetInt32(), 1, 60_000);
    }

    [Fact]
    public async Task Locks_OfEachKind_ReportHoldersAndWaiters()
    {
        await using var site = await Site.StartAsync(one.Node);
        await site.SetAsync("/lock/read/shared/0000000000000001", "2026-12-17T21:00:00Z first");
        await site.SetAsync("/lock/read/0000000000000002", "no time, and no lease");
        await site.SetAsync("/lock/read/shared/0000000000000003", "2026-12-17T21:00:00Z third");
        await site.SetAsync("/semaphore/pool/0000000000000004", "2026-12-17T21:00:00Z one");
        await site.SetAsync("/lock/none", "a file that is no lock");
        await site.SetAsync("/leader/old", "left behind by an earlier leader");
        await site.SetAsync("/lock/leader%2Fold/0000000000000005", "2026-12-17T21:00:00Z one");
        await using var leading = await one.Cluster.Client.CampaignAsync("a b", Encoding.UTF8.GetBytes("10.0.0.1:80"));

        Assert.Equal("read lock 2: shares first, waits no time, and no lease, waits third", Describe(await FindAsync(site, "/lock/read")));
        Assert.Equal("pool semaphore -: holdsOrWaits one", Describe(await FindAsync(site, "/semaphore/pool")));
        Assert.Equal("old election 0: holds one", Describe(await FindAsync(site, "/lock/leader%2Fold")));
        var election = await FindAsync(site, "/lock/leader%2Fa%20b");
        Assert.Equal(("a b", "election", "10.0.0.1:80"), (Text(election, "name"), Text(election, "kind"), Text(election.GetProperty("published"), "value")));
        Assert.DoesNotContain((await site.GetJsonAsync("/api/locks")).GetProperty("locks").EnumerateArray(), found => Text(found, "path") == "/lock/none");
    }

    [Theory]
    [InlineData("search=FILTERED%2F", "filtered/contended filtered/held filtered/unleased")]
    [InlineData("search=filtered%2F&problems=true", "filtered/contended filtered/unleased")]
    [InlineData("search=filtered%2Fheld&problems=true", "")]
    public async Task Locks_Filtered_ListsAndCountsTheMatches(string query, string names)
    {
        await using var site = await Site.StartAsync(one.Node);
        await using var lease = await one.Cluster.Client.TakeLeaseAsync(TimeSpan.FromMinutes(1));
        var entry = LockFile.Format(Since, "db1");
        await one.Cluster.Client.Transaction().Append("/lock/filtered%2Fheld", entry, lease.Id).CommitAsync();
        await one.Cluster.Client.Transaction().Append("/lock/filtered%2Fcontended", entry, lease.Id)
            .Append("/lock/filtered%2Fcontended", entry, lease.Id).CommitAsync();
        await site.SetAsync("/lock/filtered%2Funleased/0000000000000001", "2026-12-17T21:00:00Z db1");

        var frame = await site.GetJsonAsync($"/api/locks?{query}");

        var locks = frame.GetProperty("locks").EnumerateArray().Select(found => Text(found, "name")).ToList();
        Assert.Equal((names, locks.Count), (string.Join(' ', locks), frame.GetProperty("matching").GetInt32()));
    }

    private static string Describe(JsonElement found) =>
        $"{Text(found, "name")} {Text(found, "kind")} {(found.TryGetProperty("waiting", out var waiting) ? waiting : "-")}: "
        + string.Join(", ", found.GetProperty("queue").EnumerateArray().Select(place => $"{Text(place, "state")} {Text(place, "owner")}"));

    private static string Text(JsonElement part, string name) => part.GetProperty(name).GetString()!;

    /// <summary>
    /// Finds the lock in the page's feed. The data can be a second old, so the lock may appear only in the next frame.
    /// </summary>
    private static async Task<JsonElement> FindAsync(Site site, string path)
    {
        using var page = await site.ConnectAsync();
        await page.SendAsync(new { type = "feeds", on = new[] { "locks" } });
        while (true)
        {
            var locks = (await page.ReceiveAsync("locks")).GetProperty("locks").EnumerateArray();
            if (locks.FirstOrDefault(found => Text(found, "path") == path) is { ValueKind: JsonValueKind.Object } found)
            {
                return found;
            }
        }
    }
}
