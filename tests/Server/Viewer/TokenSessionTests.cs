using System.Net;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class TokenSessionTests(OneNode one)
{
    private readonly string _root = one.NewDirectory();

    private string Name => $"ada{_root[1..]}";

    [Fact]
    public async Task Restore_FileBecameADirectory_PutsTheFileBackInTheTokensName()
    {
        await using var site = await SignInAsync();
        var path = $"{_root}/shop/Beta";
        var good = await site.SetAsync(path, "true");
        await site.DeleteAsync(path);
        var added = await site.SetAsync($"{path}/EnabledFor/0/Name", "AlwaysOn");
        var files = new[] { new { path, revision = 0L }, new { path = $"{path}/EnabledFor/0/Name", revision = added } };
        await site.SetAsync($"{path}/Concurrent", "1");
        using var refused = await site.SendAsync(HttpMethod.Post, "/api/restore", new { revision = good, files });
        await AccessTests.RequireRefusalAsync(refused, HttpStatusCode.Conflict, "conflict");
        await site.DeleteAsync($"{path}/Concurrent");

        using var done = await site.SendAsync(HttpMethod.Post, "/api/restore", new { revision = good, files });

        var file = await site.GetJsonAsync($"/api/file?path={path}");
        Assert.Equal(("true", $"token:{Name}"), (file.GetProperty("value").GetString(), file.GetProperty("author").GetString()));
    }

    [Theory]
    [InlineData("/config/**", false, "identity")]
    [InlineData("/config/**", false, "gzip")]
    [InlineData("/metrics/**", true, "identity")]
    [InlineData("/ctl/**", true, "identity")]
    public async Task Metrics_ReadWithAToken_ShowOtherTokensOnlyWithPermission(string readable, bool showsOthers, string coding)
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var token = AccessToken.Create(Name, ClusterIdentity.FromSecret(ClusterSecret.Create()));
        var entry = new AccessEntry(token.Key, [readable], [], Operates: false).ToString();
        await site.SetAsync(AccessEntry.PathOf(Name), entry);
        await site.SetAsync(AccessEntry.PathOf($"{Name}-other"), entry);

        using var response = await site.GetAsync("/metrics", ("Authorization", $"Bearer {token}"), ("Accept-Encoding", coding));

        var text = await response.Content.ReadAsStringAsync();
        Assert.Contains($"token=\"{Name}\"", text, StringComparison.Ordinal);
        Assert.Equal(showsOthers, text.Contains($"{Name}-other", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Locks_TokenMayReadTheFeed_CanSearchThem()
    {
        await using var site = await SignInAsync(reads: "/**");
        await site.SetAsync($"/lock/{Name}/0000000000000001", "2026-12-17T21:00:00Z db1");

        var found = await site.GetJsonAsync($"/api/locks?search={Name}");

        Assert.Equal(Name, found.GetProperty("locks").EnumerateArray().Single().GetProperty("name").GetString());
    }

    private async Task<Site> SignInAsync(params string[] reads)
    {
        var site = await Site.StartWithSecretsAsync(one.Node);
        var token = AccessToken.Create(Name, ClusterIdentity.FromSecret(ClusterSecret.Create()));
        var entry = new AccessEntry(token.Key, [.. reads], [$"{_root}/shop/**"], Operates: false);
        await site.SetAsync(AccessEntry.PathOf(Name), entry.ToString());
        Assert.Equal(HttpStatusCode.OK, await site.SignInAsync(token.ToString()));
        return site;
    }
}
