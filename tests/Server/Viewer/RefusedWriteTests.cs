using System.Net;
using System.Text.Json.Nodes;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Every route that writes refuses plaintext over an encrypted value, unless it is forced.</summary>
public sealed class RefusedWriteTests : TenantSiteTest
{
    [Theory]
    [InlineData("PUT", "/api/raw?path=/own/a&revision=REV&force=FORCE", "1")]
    [InlineData("PUT", "/api/file?path=/own/a", """{"revision":REV,"encoding":"text","value":"1","force":FORCE}""")]
    [InlineData("POST", "/api/transaction", """{"changes":[{"path":"/own/a","revision":REV,"value":"1"}],"force":FORCE}""")]
    public async Task Write_PlaintextOverCiphertext_NeedsForce(string method, string address, string body)
    {
        var revision = Store.Set("/own/a", "doozer:jwe:x");

        using var refused = await SendAsync("false");
        using var forced = await SendAsync("true");

        await AccessTests.RequireRefusalAsync(refused, HttpStatusCode.Conflict, "plaintext");
        Assert.Equal("1", Store.Current.GetEntry("/own/a")!.Text);

        Task<HttpResponseMessage> SendAsync(string force) =>
            Site.SendAsync(new(method), Fill(address, force), JsonNode.Parse(Fill(body, force)), Bearer(Token));

        string Fill(string text, string force) =>
            text.Replace("REV", $"{revision}", StringComparison.Ordinal).Replace("FORCE", force, StringComparison.Ordinal);
    }
}
