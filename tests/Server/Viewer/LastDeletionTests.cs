using System.Net;
using System.Text.Json;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class LastDeletionTests(OneNode one)
{
    private readonly string _path = one.NewDirectory();

    [Theory]
    [InlineData("write")]
    [InlineData("author")]
    public async Task Compare_DeletionOfSeveralPages_IncludesAllOfItAndNothingBefore(string boundary)
    {
        const int Files = 1100;
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        await site.SignInAsync(Site.WriteSecret);
        var earlier = await site.SetAsync($"{_path}/earlier", "x");
        await SetAllAsync(site, Files);
        if (boundary == "write")
        {
            await site.DeleteAsync($"{_path}/earlier");
            await site.SetAsync($"{_path}/0", "y");
        }
        else
        {
            using var deleted = await site.SendAsync(HttpMethod.Delete, $"/api/file?path={_path}/earlier&revision={earlier}");
            deleted.EnsureSuccessStatusCode();
        }

        await DeleteAllAsync(site, Files);

        var comparison = await CompareAsync(site);
        Assert.Equal(Files, comparison.GetProperty("count").GetInt32());
        Assert.False(comparison.TryGetProperty("short", out _));
    }

    [Fact]
    public async Task Compare_EphemeralFileChangesDuringTheDeletionAndOutlastsIt_IncludesAllOfIt()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        await site.SignInAsync(Site.WriteSecret);
        await SetAllAsync(site, 2);
        await site.DeleteAsync($"{_path}/0");
        using var created = await site.SendAsync(
            HttpMethod.Put, $"/api/file?path={_path}/alive", new { revision = 0, encoding = "text", value = "up", ttl = 3600 });
        created.EnsureSuccessStatusCode();
        await site.DeleteAsync($"{_path}/1");

        // Like an expiry, this deletion has another author than the others.
        var revision = (await site.GetJsonAsync($"/api/file?path={_path}/alive")).GetProperty("revision");
        using var deleted = await site.SendAsync(HttpMethod.Delete, $"/api/file?path={_path}/alive&revision={revision}");
        deleted.EnsureSuccessStatusCode();

        Assert.Equal(2, (await CompareAsync(site)).GetProperty("count").GetInt32());
    }

    [Fact]
    public async Task Compare_DeletionFollowsAPauseOrOutgrowsTheHistory_StartsThereAndReportsMissingFiles()
    {
        const int History = 100;
        await using var cluster = await StableCluster.StartAsync(1, (_, node) => node.History = History);
        await using var site = await Site.StartAsync(cluster.Node(0));
        await site.SetAsync($"{_path}/earlier", "x");
        await SetAllAsync(site, 2);
        await site.DeleteAsync($"{_path}/earlier");
        await cluster.DefaultStore.AdvanceTimeAsync(TimeSpan.FromHours(1));
        await DeleteAllAsync(site, 2);
        Assert.Equal(2, (await CompareAsync(site)).GetProperty("count").GetInt32());

        await SetAllAsync(site, 3 * History);
        await DeleteAllAsync(site, 3 * History);

        Assert.True((await CompareAsync(site)).GetProperty("short").GetBoolean());
    }

    [Theory]
    [InlineData("deletion=true", HttpStatusCode.NotFound, "notFound")]
    [InlineData("deletion=true&revision=1", HttpStatusCode.BadRequest, "badRequest")]
    public async Task Compare_NoDeletionOrTwoBaselines_IsRejected(string query, HttpStatusCode status, string code)
    {
        await using var site = await Site.StartAsync(one.Node);
        await SetAllAsync(site, 1);

        using var response = await site.GetAsync($"/api/compare?path={_path}&{query}");

        await AccessTests.RequireRefusalAsync(response, status, code);
    }

    private Task<JsonElement> CompareAsync(Site site) => site.GetJsonAsync($"/api/compare?path={_path}&deletion=true");

    private Task<long[]> SetAllAsync(Site site, int files) =>
        Task.WhenAll(Enumerable.Range(0, files).Select(file => site.SetAsync($"{_path}/{file}", "x")));

    private Task<long[]> DeleteAllAsync(Site site, int files) =>
        Task.WhenAll(Enumerable.Range(0, files).Select(file => site.DeleteAsync($"{_path}/{file}")));
}
