using System.Net;
using System.Net.Http.Headers;
using Orleans.Doozer.Viewer.Tests.Support;
using static Orleans.Doozer.Viewer.Tests.AccessTests;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>What generic HTTP clients expect of the API (RFC 9110).</summary>
[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class HttpSemanticsTests(OneNode one)
{
    private static readonly (string, string) Writer = ("Authorization", $"Bearer {Site.WriteSecret}");

    [Fact]
    public async Task Download_ResumedAfterAChange_ReturnsTheWholeNewValue()
    {
        await using var site = await Site.StartAsync(one.Node);
        var path = $"{one.NewDirectory()}/x";
        var (route, etag) = ($"/api/raw?path={path}", $"\"{await site.SetAsync(path, "0123456789")}\"");
        using var same = await site.GetAsync(route, ("Range", "bytes=5-"), ("If-Range", etag));
        Assert.Equal((etag, "56789"), (same.Headers.ETag!.Tag, await same.Content.ReadAsStringAsync()));

        await site.SetAsync(path, "BBBBBBBBBB");
        using var changed = await site.GetAsync(route, ("Range", "bytes=5-"), ("If-Range", etag));
        Assert.Equal((HttpStatusCode.OK, "BBBBBBBBBB"), (changed.StatusCode, await changed.Content.ReadAsStringAsync()));
        using var guarded = await site.GetAsync(route, ("If-Match", etag));
        await RequireRefusalAsync(guarded, HttpStatusCode.PreconditionFailed, "conflict");
        using var beyond = await site.GetAsync(route, ("Range", "bytes=50-"));
        await RequireRefusalAsync(beyond, HttpStatusCode.RequestedRangeNotSatisfiable, "badRequest");
    }

    [Fact]
    public async Task Upload_WithContentRange_IsRejected()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var path = $"{one.NewDirectory()}/x";
        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", Site.WriteSecret) } };
        using var part = new StringContent("6789") { Headers = { ContentRange = new ContentRangeHeaderValue(6, 9, 10) } };

        using var response = await client.PutAsync(new Uri(site.Address, $"/api/raw?path={path}&revision=0"), part);

        await RequireRefusalAsync(response, HttpStatusCode.BadRequest, "badRequest");
        Assert.Null(one.Node.Store.Current.GetEntry(path));
    }

    [Fact]
    public async Task Head_OfEveryReadRoute_AnswersLikeGet()
    {
        await using var site = await Site.StartAsync(one.Node);
        string[] routes =
        [
            "file?path=/ctl/name", "raw?path=/ctl/name", "tree", "find?glob=/ctl/**", "history?path=/ctl/name", "events",
            "changes", "compare?since=1", "locks", "cluster", "series", "session",
        ];
        foreach (var route in routes)
        {
            using var response = await site.SendAsync(HttpMethod.Head, $"/api/{route}");
            Assert.Equal((route, HttpStatusCode.OK), (route, response.StatusCode));
        }
    }

    [Fact]
    public async Task Request_WithAnUnknownRouteOrMethod_GetsAJsonError()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        using var route = await site.SendAsync(HttpMethod.Post, "/api/nothing", null, Writer);
        await RequireRefusalAsync(route, HttpStatusCode.NotFound, "notFound");
        using var method = await site.SendAsync(HttpMethod.Delete, "/api/raw", null, Writer);
        await RequireRefusalAsync(method, HttpStatusCode.MethodNotAllowed, "badRequest");
        Assert.Equal(["GET", "HEAD", "PUT"], method.Content.Headers.Allow);
    }

    [Fact]
    public async Task Request_WithoutCredentials_IsChallengedForABearerToken()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        using var response = await site.GetAsync("/api/tree");
        Assert.Equal("Bearer", Assert.Single(response.Headers.WwwAuthenticate).Scheme);
    }

    [Fact]
    public async Task Write_ThroughAProxyThatDropsThePort_NamesOriginAndHost()
    {
        await using var site = await Site.StartAsync(one.Node);
        using var response = await site.SendAsync(
            HttpMethod.Delete, "/api/file", null, ("Origin", "http://localhost:8443"), ("Host", "localhost"));
        var body = await RequireRefusalAsync(response, HttpStatusCode.Forbidden, "origin");
        Assert.Contains("'http://localhost:8443' does not match Host 'localhost'", Message(body), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Bearer ")]
    public async Task Write_ToANodeWithoutASecret_ExplainsHowToSetOne(string authorization)
    {
        await using var site = await Site.StartAsync(one.Node);
        using var response = await site.SendTextAsync(
            HttpMethod.Put, "/api/raw?path=/a&revision=0", "x", ("Authorization", authorization));
        var body = await RequireRefusalAsync(response, HttpStatusCode.Forbidden, "csrf");
        Assert.Matches("start the node with DOOZER_SECRET.*Authorization: Bearer", Message(body));
    }

    private static string Message(System.Text.Json.JsonElement body) =>
        body.GetProperty("error").GetProperty("message").GetString()!;
}
