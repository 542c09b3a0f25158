using Orleans.Doozer.Viewer.Feeds;

namespace Orleans.Doozer.Viewer.Tests;

public sealed class WebLinkTests
{
    [Theory]
    [InlineData("http://127.0.0.1:8001", "127.0.0.1:8047", "http://127.0.0.1:8001")]
    [InlineData("https://admin.db2:8000", "db2:8046", "https://admin.db2:8000")]
    [InlineData("https://0.0.0.0:8000", "db2:8046", "https://db2:8000")]
    [InlineData("https://[::]:8000", "[fd00::2]:8046", "https://[fd00::2]:8000")]
    [InlineData("http://127.0.0.1:8000", "db2:8046", null)]
    [InlineData("http://localhost:8000", "10.0.0.2:8046", null)]
    [InlineData(null, "db2:8046", null)]
    public void Link_ByListenAddress_IsReachableFromOtherMachinesOrMissing(string? listening, string client, string? expected) =>
        Assert.Equal(expected, WebLink.Of(listening, client));
}
