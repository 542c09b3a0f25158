using System.Net;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class WriteCheckTests(OneNode one)
{
    private static readonly (string, string) Writer = ("Authorization", $"Bearer {Site.WriteSecret}");

    [Theory]
    [InlineData("Secret", "plain", "plaintext")]
    [InlineData("Secret", "doozer:jwe:new", null)]
    [InlineData("KEY", "1", "spelling")]
    [InlineData("key", "1", null)]
    public async Task Edit_OfASetting_IsRefusedIfItExposesItOrHasNoEffect(string name, string value, string? code)
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var directory = $"/config{one.NewDirectory()}";
        var revisions = new Dictionary<string, long>
        {
            ["Secret"] = await site.SetAsync($"{directory}/Secret", "doozer:jwe:old"),
            ["KEY"] = await site.SetAsync($"{directory}/KEY", "overridden"),
            ["key"] = await site.SetAsync($"{directory}/key", "in effect"),
        };
        var body = new { revision = revisions[name], encoding = "text", value, edit = true };

        using var response = await site.SendAsync(HttpMethod.Put, $"/api/file?path={directory}/{name}", body, Writer);

        var file = await site.GetAsync($"/api/raw?path={directory}/{name}", Writer);
        Assert.Equal(code is null, await file.Content.ReadAsStringAsync() == value);
        if (code is not null)
        {
            await AccessTests.RequireRefusalAsync(response, HttpStatusCode.Conflict, code);
        }
    }

    [Fact]
    public async Task Restore_SettingWasRespelled_IsRefusedUnlessItDeletesTheOtherFile()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var directory = $"/config{one.NewDirectory()}";
        var revision = await site.SetAsync($"{directory}/KEY", "old");
        await site.DeleteAsync($"{directory}/KEY");
        var other = new { path = $"{directory}/key", revision = await site.SetAsync($"{directory}/key", "new") };
        var file = new { path = $"{directory}/KEY", revision = 0L };

        using var alone = await site.SendAsync(HttpMethod.Post, "/api/restore", new { revision, files = new[] { file } }, Writer);
        using var both = await site.SendAsync(
            HttpMethod.Post, "/api/restore", new { revision, files = new[] { file, other } }, Writer);

        await AccessTests.RequireRefusalAsync(alone, HttpStatusCode.Conflict, "spelling");
        Assert.Equal(HttpStatusCode.OK, both.StatusCode);
    }

    [Theory]
    [InlineData("/Prices", true)]
    [InlineData("/Prices/Rate", true)]
    [InlineData("", false)]
    public async Task Rollback_SettingWasRespelled_NeedsForceUnlessItDeletesTheOtherFile(string below, bool needsForce)
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        Assert.Equal(HttpStatusCode.OK, await site.SignInAsync(Site.WriteSecret));
        var directory = $"/config{one.NewDirectory()}";
        var path = directory + below;
        var revision = await site.SetAsync($"{directory}/Prices/Rate", "old");

        // Two changes of one author within a millisecond would look like one transaction.
        using var deleted = await site.SendAsync(HttpMethod.Delete, $"/api/file?path={directory}/Prices/Rate&revision={revision}");
        await site.SetAsync($"{directory}/prices/rate", "new");

        var comparison = await site.GetJsonAsync($"/api/compare?path={path}&revision={revision}");
        using var response = await site.SendAsync(HttpMethod.Post, "/api/rollback", new { path, revision });

        var warnings = comparison.GetProperty("warnings").GetRawText();
        Assert.Equal(needsForce, warnings.Contains($"setting as {directory}/prices/rate", StringComparison.Ordinal));
        if (needsForce)
        {
            await AccessTests.RequireRefusalAsync(response, HttpStatusCode.Conflict, "force");
            using var forced = await site.SendAsync(HttpMethod.Post, "/api/rollback", new { path, revision, force = true });
        }

        var file = await site.GetJsonAsync($"/api/file?path={directory}/Prices/Rate");
        Assert.Equal("old", file.GetProperty("value").GetString());
    }
}
