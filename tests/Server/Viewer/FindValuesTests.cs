using System.Net;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class FindValuesTests(OneNode one)
{
    [Fact]
    public async Task Find_LongValuesAreRequested_ReturnsThemInShorterPages()
    {
        await using var site = await Site.StartAsync(one.Node);
        var directory = one.NewDirectory();
        var value = new string('v', 40_000);
        await Task.WhenAll("abc".Select(name => site.SetAsync($"{directory}/{name}", value)));

        var page = await site.GetJsonAsync($"/api/find?glob={directory}/*&values=true&valueBytes=65536");

        Assert.Equal([value, value], page.GetProperty("files").EnumerateArray().Select(file => file.GetProperty("value").GetString()));
        Assert.Equal($"{directory}/b", page.GetProperty("next").GetString());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(65_537)]
    public async Task Find_ValueBytesOutOfRange_IsRejected(int valueBytes)
    {
        await using var site = await Site.StartAsync(one.Node);

        using var response = await site.GetAsync($"/api/find?glob=/*&values=true&valueBytes={valueBytes}");

        await AccessTests.RequireRefusalAsync(response, HttpStatusCode.BadRequest, "badRequest");
    }
}
