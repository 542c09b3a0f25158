using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orleans.Doozer.Fuzzing;
using Orleans.Doozer.Viewer.Api;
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

    [Fact]
    public async Task Put_WhoseRouteIgnoresTheBody_FreesTheBufferWhenTheResponseCompletes()
    {
        var response = new CompletableResponse();
        var context = new DefaultHttpContext();
        context.Features.Set<IHttpResponseFeature>(response);
        context.Request.Method = HttpMethods.Put;
        context.Request.Body = new MemoryStream(new byte[20_000]);
        await new TransferLimiter(_ => Task.CompletedTask).InvokeAsync(context);

        // An idle connection keeps this stream until its next request.
        var buffered = Assert.IsAssignableFrom<MemoryStream>(context.Request.Body);
        Assert.Equal(20_000, buffered.Length);
        await response.CompleteAsync();

        Assert.Empty(buffered.GetBuffer());
    }
}
