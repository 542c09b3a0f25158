using System.Net;
using System.Text.Json.Nodes;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Tests the parameter <c>ttl</c> and its misspellings, with an access token.</summary>
public sealed class TtlRouteTests : TenantSiteTest
{
    private const string File = "/own/seen";

    [Theory]
    [InlineData("PUT", $"/api/raw?path={File}&revision=0&ttl=1.5", "1")]
    [InlineData("PUT", $"/api/file?path={File}", """{"revision":0,"encoding":"text","value":"v","ttl":1.5}""")]
    [InlineData("POST", "/api/transaction", $$"""{"changes":[{"path":"{{File}}","revision":0,"value":"v","ttl":1.5}]}""")]
    public async Task Write_WithATtl_StoresTheDeadline(string method, string address, string body)
    {
        Store.WallMs = 1_000_000;

        using var response = await Site.SendAsync(new(method), address, JsonNode.Parse(body), Bearer(Token));

        var written = Store.Current.GetEntry(File)!.Time!.Value.ToUnixTimeMilliseconds();
        Assert.Equal(written + 1500, Expiry.TimeOf(Store.Current.LeaseOf(File)));
    }

    [Theory]
    [InlineData($"/api/file?path={File}", null)]
    [InlineData($"/api/find?glob={File}&values=true", "files")]
    [InlineData($"/api/events?glob={File}&newest=true", "events")]
    public async Task Read_OfAnExpiringFile_HasItsDeadline(string address, string? list)
    {
        Store.WallMs = 1_000_000;
        using var written = await PutAsync("5");

        using var response = await Site.GetAsync(address, Bearer(Token));

        var reply = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        var file = list is null ? reply : reply[list]![0]!;
        Assert.Equal((long)file["time"]! + 5000, (long)file["expires"]!);
    }

    [Theory]
    [InlineData("PUT", $"/api/raw?path={File}&revision=0&ttlSeconds=2", "1", "ttlSeconds")]
    [InlineData("PUT", $"/api/file?path={File}&ttl=2", """{"revision":0,"encoding":"text","value":"v"}""", "ttl")]
    [InlineData("PUT", $"/api/file?path={File}", """{"revision":0,"encoding":"text","value":"v","expiry":2}""", "expiry")]
    [InlineData("PUT", $"/api/file?path={File}", """{"revision":0,"encoding":"text","value":"v","ttl":"1,5"}""", "ttl")]
    [InlineData("POST", "/api/transaction", $$"""{"changes":[{"path":"{{File}}","revision":0,"value":"v"}],"ttl":2}""", "ttl")]
    [InlineData("POST", "/api/transaction", $$"""{"changes":[{"path":"{{File}}","revision":0,"value":"v","tll":2}]}""", "tll")]
    [InlineData("POST", "/api/rollback?dryRun=true", """{"path":"/own","revision":1}""", "dryRun")]
    [InlineData("POST", "/api/rollback", """{"path":"/own","revision":1,"dryRun":true}""", "dryRun")]
    [InlineData("POST", "/api/lease?ttl=5", null, "ttl")]
    [InlineData("POST", "/api/lease?seconds=1,5", null, "seconds")]
    [InlineData("POST", "/api/lease?seconds=", null, "seconds")]
    [InlineData("POST", "/api/lease", """{"seconds":5}""", "body")]
    public async Task Write_WithInputThatItsRouteWouldIgnore_NamesItAndChangesNothing(
        string method, string address, string? body, string name)
    {
        var before = Store.Current.Revision;

        using var response = await Site.SendAsync(new(method), address, JsonNode.Parse(body ?? "null"), Bearer(Token));

        Assert.Equal((HttpStatusCode.BadRequest, before), (response.StatusCode, Store.Current.Revision));
        Assert.Contains(name, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("NaN")]
    [InlineData("1e300")]
    [InlineData("315360001")]
    [InlineData("24h")]
    [InlineData("")]
    [InlineData("1,5")]
    [InlineData("1&ttl=5")]
    [InlineData("5&lease=0000000000000007")]
    public async Task Write_WithAnInvalidTtl_IsRejected(string ttl)
    {
        using var response = await PutAsync(ttl);

        Assert.Equal((HttpStatusCode.BadRequest, false), (response.StatusCode, Store.Current.Stat(File).Exists));
    }

    [Fact]
    public async Task Write_WhileAMemberIsOlder_AsksForTheUpgrade()
    {
        Store.OnWrite = _ => Task.FromResult<WriteReply?>(new(DoozerErrorCode.LeaseEnded, null, default, 0));

        using var response = await PutAsync("5");

        Assert.Contains("upgrade all nodes", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private Task<HttpResponseMessage> PutAsync(string ttl) =>
        Site.SendTextAsync(HttpMethod.Put, $"/api/raw?path={File}&revision=0&ttl={ttl}", "v", Bearer(Token));
}
