using System.Net;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Live;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Tests what each feed and subscription of the WebSocket shows to an access token.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class FeedDenialTests : TenantSiteTest
{
    private static readonly Dictionary<string, string[]> RequiredReads = new()
    {
        ["cluster"] = ["/ctl/**"],
        ["locks"] = ["/ctl/**", "/lock/**", "/semaphore/**", "/leader/**"],
        ["paxos"] = ["/ctl/**"],
        ["series"] = [],
    };

    private static readonly Dictionary<string, object> Messages = new()
    {
        ["tree"] = new { type = "tree", directories = new[] { "/", "/own", "/owner" }, from = 1, values = true },
        ["watch all"] = new { type = "watch", id = "w", glob = "/**", from = 1, mode = "all" },
        ["watch latest"] = new { type = "watch", id = "w", glob = "/**", from = 1, mode = "latest" },
    };

    public static TheoryData<string> Feeds =>
        [.. Enum.GetValues<FeedKinds>().Except([FeedKinds.None]).Select(feed => feed.ToString().ToLowerInvariant())];

    public static TheoryData<string> Subscriptions => [.. Messages.Keys];

    [Theory]
    [MemberData(nameof(Feeds))]
    public async Task Feed_TokenLacksOneOfItsDirectories_IsDenied(string feed)
    {
        await SignInAsync(Token);
        var request = new { type = "feeds", on = new[] { feed } };
        foreach (var missing in RequiredReads[feed])
        {
            Permit([.. RequiredReads[feed].Except([missing])], ["/own/**"]);
            using var denied = await Site.ConnectAsync();
            await denied.SendAsync(request);
            Assert.Equal("token", (await denied.ReceiveAsync("error", feed)).GetProperty("code").GetString());

            // A feed that ran despite the error would send a frame between these two.
            foreach (var subscription in Messages.Values.Take(2))
            {
                await denied.SendAsync(subscription);
                Assert.NotEqual(feed, (await denied.ReceiveAsync("tree", "events", feed)).GetProperty("type").GetString());
            }
        }

        Permit(RequiredReads[feed], ["/own/**"]);
        using var socket = await Site.ConnectAsync();
        await socket.SendAsync(request);
        Assert.Equal(feed, (await socket.ReceiveAsync("error", feed)).GetProperty("type").GetString());
    }

    [Theory]
    [MemberData(nameof(Subscriptions))]
    public async Task Subscription_OfAToken_ShowsOnlyItsFilesUntilItIsNarrowedOrRevoked(string name)
    {
        await SignInAsync(Token);

        Assert.Equal(1013, await SubscribeAsync(Messages[name], "/own/b", () => Permit(["/own/a"], [])));
        Assert.Equal(4401, await SubscribeAsync(Messages[name], "/own/a", () => Store.Delete(AccessEntry.PathOf(Token.Name))));

        Assert.False((await Site.GetSessionAsync()).GetProperty("signedIn").GetBoolean());
        var refusal = await Assert.ThrowsAsync<HttpRequestException>(() => Site.ConnectAsync());
        Assert.Equal(HttpStatusCode.Unauthorized, refusal.StatusCode);
    }

    [Fact]
    public async Task Directory_PartlyVisible_CountsOnlyTheTokensFiles()
    {
        Permit(["/owner/a"], []);
        await SignInAsync(Token);
        using var socket = await Site.ConnectAsync();

        await socket.SendAsync(Messages["tree"]);

        var changes = (await socket.ReceiveAsync("tree")).GetProperty("changes").EnumerateArray();
        Assert.Equal([1, 1], changes.Select(change => change.GetProperty("count").GetInt32()));
        var entries = (await Site.GetJsonAsync("/api/tree")).GetProperty("entries").EnumerateArray();
        Assert.Equal(1, entries.Single().GetProperty("length").GetInt32());
    }

    [Fact]
    public async Task Directory_ReplacedByAFileThatTheTokenMayNotRead_IsReportedAsMissing()
    {
        Permit(["/owner/b/*"], []);
        Store.Set("/owner/b/a", "visible");
        Store.Delete("/owner/b/a");
        Store.Set("/owner/b", Hidden);
        await SignInAsync(Token);
        using var socket = await Site.ConnectAsync();

        await socket.SendAsync(Messages["tree"]);

        var changes = (await socket.ReceiveAsync("tree")).GetProperty("changes").EnumerateArray();
        Assert.Equal(["missing", "missing"], changes.Select(change => $"{change.GetProperty("entries")[0].GetProperty("kind")}"));
    }

    /// <summary>Subscribes, withdraws the permission for a file, writes that file, and returns the socket's close code.</summary>
    private async Task<int?> SubscribeAsync(object message, string path, Action withdraw)
    {
        using var socket = await Site.ConnectAsync();
        await socket.SendAsync(message);
        var received = (await socket.ReceiveAsync("tree", "events")).GetRawText();

        withdraw();
        Store.Set(path, Hidden);
        while (await socket.ReceiveAsync() is { } frame)
        {
            received += frame.GetRawText();
        }

        Assert.Contains("visible", received, StringComparison.Ordinal);
        Assert.DoesNotContain(Hidden, received, StringComparison.Ordinal);
        return socket.CloseCode;
    }
}
