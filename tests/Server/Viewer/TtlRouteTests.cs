using System.Net;
using System.Text.Json.Nodes;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Tests the parameter <c>ttl</c>, with an access token.</summary>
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
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("NaN")]
    [InlineData("1e300")]
    [InlineData("315360001")]
    [InlineData("24h")]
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
