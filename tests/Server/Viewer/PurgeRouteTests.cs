using System.Net;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>After a purge, no route returns an old value of the path, or a state that ignores its changes.</summary>
[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class PurgeRouteTests(OneNode one) : IAsyncLifetime
{
    private const string Secret = "hunter2";

    private readonly string _directory = one.NewDirectory();
    private Site _site = null!;
    private long _plain;

    public async Task InitializeAsync()
    {
        _site = await Site.StartAsync(one.Node);
        await _site.SetAsync($"{_directory}/app/port", "1");
        _plain = await _site.SetAsync($"{_directory}/app-keys/db", Secret);
        await _site.SetAsync($"{_directory}/app-keys/db", "encrypted");
        await _site.SetAsync($"{_directory}/app/port", "2");
        await _site.SetAsync(ControlPaths.PurgedVersions, $"{_directory}/app-keys");
    }

    public async Task DisposeAsync() => await _site.DisposeAsync();

    [Theory]
    [InlineData("/api/file?path=DIR/app-keys/db&revision=REV", HttpStatusCode.Gone)]
    [InlineData("/api/raw?path=DIR/app-keys/db&revision=REV", HttpStatusCode.Gone)]
    [InlineData("/api/find?glob=DIR/**&values=true&revision=REV", HttpStatusCode.Gone)]
    [InlineData("/api/tree?path=DIR/app-keys&values=true&revision=REV", HttpStatusCode.Gone)]
    [InlineData("/api/compare?path=DIR&values=true&revision=REV", HttpStatusCode.Gone)]
    [InlineData("/api/events?glob=DIR/**&from=REV", HttpStatusCode.Gone)]
    [InlineData("/api/compare?path=DIR&values=true&since=0", HttpStatusCode.OK)]
    [InlineData("/api/compare?path=DIR/app&revision=REV", HttpStatusCode.OK)]
    [InlineData("/api/history?path=DIR/app-keys/db", HttpStatusCode.OK)]
    [InlineData("/api/events?glob=DIR/**", HttpStatusCode.OK)]
    [InlineData("/api/events?glob=DIR/**&newest=true", HttpStatusCode.OK)]
    [InlineData("/api/log?path=DIR", HttpStatusCode.OK)]
    public async Task Read_AfterAPurge_HasNoOldValue(string address, HttpStatusCode status)
    {
        using var response = await _site.GetAsync(
            address.Replace("DIR", _directory, StringComparison.Ordinal).Replace("REV", $"{_plain}", StringComparison.Ordinal));

        Assert.Equal(status, response.StatusCode);
        Assert.DoesNotContain(Secret, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Events_FromAPurgedChange_NameARevisionAtWhichTheyContinue()
    {
        using var refused = await _site.GetAsync($"/api/events?glob={_directory}/**&from={_plain}");
        var error = await AccessTests.RequireRefusalAsync(refused, HttpStatusCode.Gone, "tooLate");
        var oldest = error.GetProperty("error").GetProperty("oldest");

        var page = await _site.GetJsonAsync($"/api/events?glob={_directory}/**&from={oldest}");

        Assert.Equal("2", Assert.Single(page.GetProperty("events").EnumerateArray()).GetProperty("value").GetString());
    }
}
