using System.Net;
using System.Text.Json.Nodes;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class RollbackRouteTests(OneNode one) : IAsyncLifetime
{
    private static readonly (string, string) Writer = ("Authorization", $"Bearer {Site.WriteSecret}");
    private readonly string _path = one.NewDirectory();
    private Site _site = null!;

    public async Task InitializeAsync()
    {
        _site = await Site.StartWithSecretsAsync(one.Node);
        Assert.Equal(HttpStatusCode.OK, await _site.SignInAsync(Site.WriteSecret));
    }

    public async Task DisposeAsync() => await _site.DisposeAsync();

    [Theory]
    [InlineData("plaintext")]
    [InlineData("transactions")]
    [InlineData("inside a transaction")]
    [InlineData("ephemeral")]
    public async Task Rollback_HasAWarning_ChangesNothingUnlessForced(string warning)
    {
        var revision = await CommitAsync(("a", "good"), ("b", "good"));
        switch (warning)
        {
            case "plaintext":
                await _site.SetAsync($"{_path}/b", "doozer:jwe:x");
                break;
            case "transactions":
                await Task.WhenAll(Enumerable.Range(0, 600).Select(file => _site.SetAsync($"{_path}/{file}", "x")));
                break;
            case "inside a transaction":
                revision--;
                break;
            default:
                using (var granted = await _site.SendAsync(HttpMethod.Post, "/api/lease?seconds=600"))
                {
                    var lease = JsonNode.Parse(await granted.Content.ReadAsStringAsync())!["lease"];
                    await _site.DeleteAsync($"{_path}/b");
                    using var held = await _site.SendTextAsync(
                        HttpMethod.Put, $"/api/raw?path={_path}/b&revision=0&lease={lease}", "held", Writer);
                }

                break;
        }

        await _site.SetAsync($"{_path}/a", "bad");

        using var refused = await RollBackAsync(new { path = _path, revision });
        var error = await AccessTests.RequireRefusalAsync(refused, HttpStatusCode.Conflict, "force");
        Assert.Contains(warning, error.GetRawText(), StringComparison.Ordinal);
        Assert.NotEqual(0, await CountDifferencesAsync(revision));

        using var forced = await RollBackAsync(new { path = _path, revision, force = true });
        Assert.Equal(HttpStatusCode.OK, forced.StatusCode);
        Assert.Equal(0, await CountDifferencesAsync(revision));
    }

    [Fact]
    public async Task Rollback_TransactionAlsoChangedASibling_NamesTheParentAndNeedsForce()
    {
        var revision = await CommitAsync(("ann/sum", "60"), ("bob/sum", "40")) - 2;
        var path = $"{_path}/ann";

        var comparison = await _site.GetJsonAsync($"/api/compare?path={path}&revision={revision}");
        using var refused = await RollBackAsync(new { path, revision });
        await AccessTests.RequireRefusalAsync(refused, HttpStatusCode.Conflict, "force");

        var warning = Assert.Single(comparison.GetProperty("warnings").EnumerateArray()).GetString();
        Assert.Contains($"choose {_path}, which", warning, StringComparison.Ordinal);
        Assert.Equal(2, await CountDifferencesAsync(revision));
        using var forced = await RollBackAsync(new { path, revision, force = true });
        Assert.Equal(1, await CountDifferencesAsync(revision));
    }

    [Fact]
    public async Task Compare_RevisionIsZero_IsRejected()
    {
        using var response = await _site.GetAsync($"/api/compare?path={_path}&revision=0");

        await AccessTests.RequireRefusalAsync(response, HttpStatusCode.BadRequest, "badRequest");
    }

    private Task<HttpResponseMessage> RollBackAsync(object body) => _site.SendAsync(HttpMethod.Post, "/api/rollback", body);

    private async Task<int> CountDifferencesAsync(long revision) =>
        (await _site.GetJsonAsync($"/api/compare?path={_path}&revision={revision}")).GetProperty("count").GetInt32();

    private async Task<long> CommitAsync(params (string Name, string Value)[] files)
    {
        var changes = files.Select(file => new { path = $"{_path}/{file.Name}", revision = 0, value = file.Value });
        using var response = await _site.SendAsync(HttpMethod.Post, "/api/transaction", new { changes });
        return (await _site.GetJsonAsync($"/api/file?path={_path}/{files[^1].Name}")).GetProperty("revision").GetInt64();
    }
}
