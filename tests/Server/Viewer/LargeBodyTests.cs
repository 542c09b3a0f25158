using System.Net;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

public sealed class LargeBodyTests : TenantSiteTest
{
    [Fact]
    public async Task Put_OfABufferedJsonBody_LogsNoServerError()
    {
        var file = new { revision = 0, encoding = "text", value = new string('x', 20_000) };
        using var written = await Site.SendAsync(HttpMethod.Put, "/api/file?path=/own/large", file, Bearer(Site.WriteSecret));

        // The server completes a request before it reads the next one on the same connection.
        using var read = await Site.GetAsync("/api/file?path=/own/large", Bearer(Site.WriteSecret));

        Assert.Equal(HttpStatusCode.OK, written.StatusCode);
        Assert.Equal(HttpStatusCode.OK, read.StatusCode);
        Assert.Empty(Log.Of("Microsoft.AspNetCore.Server.Kestrel"));
    }
}
