using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>The field <c>value</c> has the whole value or is absent, on every route.</summary>
[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class LongValueTests(OneNode one)
{
    [Theory]
    [InlineData("/api/file?path=DIR/a")]
    [InlineData("/api/tree?path=DIR&values=true")]
    [InlineData("/api/find?glob=DIR/*&values=true")]
    [InlineData("/api/find?glob=DIR/*&values=true&valueBytes=65536")]
    [InlineData("/api/history?path=DIR/a")]
    [InlineData("/api/events?glob=DIR/*")]
    [InlineData("/api/changes?glob=DIR/*")]
    [InlineData("/api/log?path=DIR")]
    [InlineData("/api/compare?path=DIR&since=0&values=true")]
    public async Task Read_ValueIsLongerThanTheRouteReturns_HasAPreviewAndNoValue(string address)
    {
        await using var site = await Site.StartAsync(one.Node);
        var directory = one.NewDirectory();
        await site.SetAsync($"{directory}/a", new string('v', 70_000));

        var reply = await site.GetJsonAsync(address.Replace("DIR", directory, StringComparison.Ordinal));

        Assert.DoesNotContain("\"value\":", reply.GetRawText(), StringComparison.Ordinal);
        Assert.Contains("\"preview\":", reply.GetRawText(), StringComparison.Ordinal);
    }
}
