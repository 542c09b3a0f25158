using System.Net;
using System.Text.Json;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Tests the HTTP API as used by a plain client such as curl.</summary>
[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class ProgramTests(OneNode one)
{
    private static readonly (string, string) Member = ("Authorization", $"Bearer {Site.WriteSecret}");

    [Fact]
    public async Task AccessToken_OfATeam_WritesAndWatchesItsFiles()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var directory = one.NewDirectory();
        var token = AccessToken.Create($"team{directory[1..]}", ClusterIdentity.FromSecret(ClusterSecret.Create()));
        await site.SetAsync(AccessEntry.PathOf(token.Name), new AccessEntry(token.Key, [], [$"{directory}/**"], Operates: false).ToString());
        var team = ("Authorization", $"Bearer {token}");

        var created = await CallAsync(site, HttpMethod.Put, $"/api/raw?path={directory}/x&revision=0", team, "new");
        var file = await CallAsync(site, HttpMethod.Get, $"/api/file?path={directory}/x&fresh=true", team);
        Assert.Equal((created.GetProperty("revision").GetInt64(), "new", $"token:{token.Name}"),
            (file.GetProperty("revision").GetInt64(), file.GetProperty("value").GetString(), file.GetProperty("author").GetString()));
        await CallAsync(site, HttpMethod.Get, $"/api/tree?path={directory}", team);
        await CallAsync(site, HttpMethod.Get, $"/api/events?glob={directory}/**&wait=1&from={created.GetProperty("revision")}", team);
        var lease = (await CallAsync(site, HttpMethod.Post, "/api/lease?seconds=30", team)).GetProperty("lease").GetString();
        await CallAsync(site, HttpMethod.Put, $"/api/raw?path={directory}/lock&revision=0&lease={lease}", team, "mine");
    }

    [Fact]
    public async Task Events_WithAWait_RespondAtTheNextChangeOrAfterTheTimeout()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var directory = one.NewDirectory();
        await site.SetAsync($"{directory}/x", "before");
        var none = await CallAsync(site, HttpMethod.Get, $"/api/events?glob={directory}/**&wait=0.1", Member);
        Assert.Empty(none.GetProperty("events").EnumerateArray());

        var next = CallAsync(site, HttpMethod.Get, $"/api/events?glob={directory}/**&wait=60&from={none.GetProperty("next")}", Member);
        await site.SetAsync($"{directory}/x", "after");
        Assert.Equal("after", Assert.Single((await next).GetProperty("events").EnumerateArray()).GetProperty("value").GetString());
        using var refused = await site.GetAsync("/api/events?wait=3600", Member);
        await AccessTests.RequireRefusalAsync(refused, HttpStatusCode.BadRequest, "badRequest");
    }

    [Fact]
    public async Task Transaction_OneFileWasChangedMeanwhile_ChangesNone()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var directory = one.NewDirectory();
        var old = await site.SetAsync($"{directory}/a", "1");
        object Body(long seen) => new
        {
            changes = new object[] { new { path = $"{directory}/a", revision = seen, value = "2" }, new { path = $"{directory}/b", revision = 0, value = "new" } },
            checks = new[] { new { path = $"{directory}/missing", revision = 0 } },
        };

        using (var conflict = await site.SendAsync(HttpMethod.Post, "/api/transaction", Body(old + 1000), Member))
        {
            var body = await AccessTests.RequireRefusalAsync(conflict, HttpStatusCode.Conflict, "conflict");
            Assert.Contains($"{directory}/a", body.GetProperty("error").GetProperty("message").GetString(), StringComparison.Ordinal);
        }

        Assert.Equal(1, (await CallAsync(site, HttpMethod.Get, $"/api/tree?path={directory}", Member)).GetProperty("count").GetInt32());
        using var done = await site.SendAsync(HttpMethod.Post, "/api/transaction", Body(old), Member);
        Assert.Equal(HttpStatusCode.OK, done.StatusCode);
        Assert.Equal("2", (await CallAsync(site, HttpMethod.Get, $"/api/file?path={directory}/a", Member)).GetProperty("value").GetString());
    }

    [Fact]
    public async Task Transaction_WithADeleteAndAnEmptyValue_DeletesOnlyTheFirstFile()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var directory = one.NewDirectory();
        object[] changes =
        [
            new { path = $"{directory}/a", revision = await site.SetAsync($"{directory}/a", "1"), delete = true },
            new { path = $"{directory}/b", revision = await site.SetAsync($"{directory}/b", "2"), value = "" },
        ];

        using var response = await site.SendAsync(HttpMethod.Post, "/api/transaction", new { changes }, Member);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        using var deleted = await site.GetAsync($"/api/file?path={directory}/a", Member);
        Assert.Equal(HttpStatusCode.NotFound, deleted.StatusCode);
        var emptied = await CallAsync(site, HttpMethod.Get, $"/api/file?path={directory}/b", Member);
        Assert.Equal("", emptied.GetProperty("value").GetString());
    }

    [Theory]
    [InlineData("""{"changes":[]}""")]
    [InlineData("""{"changes":null}""")]
    [InlineData("""{"changes":[null]}""")]
    [InlineData("""{"changes":[{"path":"/x","value":"blind"}]}""")]
    [InlineData("""{"changes":[{"path":"/x","revision":1}]}""")]
    [InlineData("""{"changes":[{"path":"/x","revision":0,"delete":true}]}""")]
    [InlineData("""{"changes":[{"path":"/x","revision":1,"delete":true,"value":"both"}]}""")]
    [InlineData("""{"changes":[{"path":"/x","revision":0,"value":"v","lease":"none"}]}""")]
    public async Task Transaction_WithoutExpectedRevision_IsRejected(string body)
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        using var document = JsonDocument.Parse(body);
        using var response = await site.SendAsync(HttpMethod.Post, "/api/transaction", document.RootElement, Member);
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [Fact]
    public async Task Lease_Revoked_DeletesItsFiles()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var path = $"{one.NewDirectory()}/lock";
        var taken = await CallAsync(site, HttpMethod.Post, "/api/lease?seconds=30&owner=backup", Member);
        var lease = taken.GetProperty("lease").GetString();
        Assert.Equal(30_000, taken.GetProperty("leftMs").GetInt32());
        await CallAsync(site, HttpMethod.Put, $"/api/raw?path={path}&revision=0&lease={lease}", Member, "mine");
        Assert.InRange((await CallAsync(site, HttpMethod.Put, $"/api/lease?lease={lease}", Member)).GetProperty("leftMs").GetInt32(), 1, 30_000);

        await CallAsync(site, HttpMethod.Delete, $"/api/lease?lease={lease}", Member);

        using var file = await site.GetAsync($"/api/file?path={path}", Member);
        await AccessTests.RequireRefusalAsync(file, HttpStatusCode.NotFound, "notFound");
        using var late = await site.SendAsync(HttpMethod.Put, $"/api/lease?lease={lease}", null, Member);
        await AccessTests.RequireRefusalAsync(late, HttpStatusCode.NotFound, "notFound");
    }

    [Fact]
    public async Task Restore_OfADirectory_RestoresAllFilesAtomically()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var directory = one.NewDirectory();
        await site.SetAsync($"{directory}/same", "same");
        await site.SetAsync($"{directory}/changed", "good");
        var lease = (await CallAsync(site, HttpMethod.Post, "/api/lease", Member)).GetProperty("lease").GetString();
        await CallAsync(site, HttpMethod.Put, $"/api/raw?path={directory}/lock&revision=0&lease={lease}", Member, "held");
        var good = await site.SetAsync($"{directory}/deleted", "good");
        await site.SetAsync($"{directory}/changed", "bad");
        await site.DeleteAsync($"{directory}/deleted");
        await site.SetAsync($"{directory}/created", "bad");
        await site.SetAsync($"{directory}/same", "other");
        await site.SetAsync($"{directory}/same", "same");
        await CallAsync(site, HttpMethod.Delete, $"/api/lease?lease={lease}", Member);

        var compared = await CallAsync(site, HttpMethod.Get, $"/api/compare?path={directory}&revision={good}", Member);
        var files = compared.GetProperty("files").EnumerateArray().ToList();
        Assert.Equal(["changed", "created", "deleted"], files.Select(file => file.GetProperty("change").GetString()!));
        Assert.Equal(good, compared.GetProperty("from").GetInt64());
        var sinceEver = await CallAsync(site, HttpMethod.Get, $"/api/compare?path={directory}&since=1", Member);
        Assert.Equal(3, sinceEver.GetProperty("count").GetInt32());

        var seen = files.Select(file => new { path = file.GetProperty("path").GetString(), revision = file.TryGetProperty("revision", out var now) ? now.GetInt64() : 0 });
        using (var done = await site.SendAsync(HttpMethod.Post, "/api/restore", new { revision = good, files = seen }, Member))
        {
            Assert.Equal(HttpStatusCode.OK, done.StatusCode);
        }

        Assert.Equal(0, (await CallAsync(site, HttpMethod.Get, $"/api/compare?path={directory}&revision={good}", Member)).GetProperty("count").GetInt32());
        Assert.Equal("good", (await CallAsync(site, HttpMethod.Get, $"/api/file?path={directory}/deleted", Member)).GetProperty("value").GetString());

        // A lock restored without its lease would be held forever.
        using var held = await site.SendAsync(HttpMethod.Post, "/api/restore", new { revision = good, files = new[] { new { path = $"{directory}/lock", revision = 0 } } }, Member);
        await AccessTests.RequireRefusalAsync(held, HttpStatusCode.BadRequest, "badRequest");
    }

    [Theory]
    [InlineData("/", false)]
    [InlineData("/orleans-stream", true)]
    public async Task Compare_StreamEventWasQueued_ListsItOnlyIfThePathNamesIt(string path, bool isListed)
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var file = $"/orleans-stream{one.NewDirectory()}/events/0/1";
        var before = await site.SetAsync($"{one.NewDirectory()}/other", "1");
        await site.SetAsync(file, "queued");

        var compared = await CallAsync(site, HttpMethod.Get, $"/api/compare?path={path}&revision={before}", Member);

        Assert.Equal(
            isListed, compared.GetProperty("files").EnumerateArray().Any(each => each.GetProperty("path").GetString() == file));
        Assert.Equal(!isListed, compared.TryGetProperty("skipsStreams", out _));
    }

    [Fact]
    public async Task Restore_FileIsEphemeralNow_IsRejectedAndKeepsIt()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var writer = ("Authorization", $"Bearer {Site.WriteSecret}");
        var path = $"{one.NewDirectory()}/up";
        var good = await site.SetAsync($"{path}-other", "1");
        var lease = (await CallAsync(site, HttpMethod.Post, "/api/lease?seconds=600", writer)).GetProperty("lease").GetString();
        var written = await CallAsync(site, HttpMethod.Put, $"/api/raw?path={path}&revision=0&lease={lease}", writer, "yes");
        var files = new[] { new { path, revision = written.GetProperty("revision").GetInt64() } };

        using var response = await site.SendAsync(HttpMethod.Post, "/api/restore", new { revision = good, files }, writer);

        await AccessTests.RequireRefusalAsync(response, HttpStatusCode.BadRequest, "badRequest");
        var file = await CallAsync(site, HttpMethod.Get, $"/api/file?path={path}", writer);
        Assert.Equal("yes", file.GetProperty("value").GetString());
        await CallAsync(site, HttpMethod.Delete, $"/api/lease?lease={lease}", writer);
    }

    [Fact]
    public async Task Restore_GrainStateWasCleared_ReplacesTheTombstoneAndCanBeUndone()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var writer = ("Authorization", $"Bearer {Site.WriteSecret}");
        var path = $"/grain{one.NewDirectory()}/state";
        var good = await site.SetAsync(path, "9");
        var lease = (await CallAsync(site, HttpMethod.Post, "/api/lease?seconds=600", writer)).GetProperty("lease").GetString();
        var cleared = await CallAsync(
            site, HttpMethod.Put, $"/api/raw?path={path}&revision={good}&lease={lease}", writer, "(cleared)");

        await RestoreAsync(cleared, good);
        await CallAsync(site, HttpMethod.Delete, $"/api/lease?lease={lease}", writer);
        var restored = await CallAsync(site, HttpMethod.Get, $"/api/file?path={path}", writer);
        await RestoreAsync(restored, cleared.GetProperty("revision").GetInt64());

        Assert.Equal("9", restored.GetProperty("value").GetString());
        using var undone = await site.SendTextAsync(HttpMethod.Get, $"/api/file?path={path}", null, writer);
        Assert.Equal(HttpStatusCode.NotFound, undone.StatusCode);

        async Task RestoreAsync(JsonElement current, long revision)
        {
            var files = new[] { new { path, revision = current.GetProperty("revision").GetInt64() } };
            using var response = await site.SendAsync(HttpMethod.Post, "/api/restore", new { revision, files }, writer);
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }
    }

    private static async Task<JsonElement> CallAsync(Site site, HttpMethod method, string address, (string, string) who, string? value = null)
    {
        using var response = await site.SendTextAsync(method, address, value, who);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{method} {address}: {response.StatusCode} {text}");
        return JsonElement.Parse(text);
    }
}
