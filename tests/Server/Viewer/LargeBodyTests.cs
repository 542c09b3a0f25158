using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orleans.Doozer.Fuzzing;
using Orleans.Doozer.Viewer.Api;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

public sealed class LargeBodyTests : TenantSiteTest
{
    private const string Json = "application/json";

    // This exceeds the sockets' buffers, so the client is still sending when the server responds.
    private const int HugeBytes = 8 << 20;

    [Theory]
    [InlineData("PUT", "/api/file?path=/own/large", Site.WriteSecret, HttpStatusCode.RequestEntityTooLarge, "limit")]
    [InlineData("PUT", "/api/raw?path=/own/large&revision=0", Site.WriteSecret, HttpStatusCode.RequestEntityTooLarge, "limit")]
    [InlineData("POST", "/api/transaction", Site.WriteSecret, HttpStatusCode.RequestEntityTooLarge, "limit")]
    [InlineData("PUT", "/api/file?path=/own/large", Site.ReadSecret, HttpStatusCode.Forbidden, "readOnly")]
    [InlineData("PUT", "/api/file?path=/own/large", "wrong", HttpStatusCode.Unauthorized, "signIn")]
    public async Task Request_RefusedWhileItsBodyIsStillSent_ReceivesTheError(
        string method, string address, string secret, HttpStatusCode status, string code)
    {
        foreach (var isChunked in new[] { false, true })
        {
            using var response = await SendAsync(new(method), address, secret, HugeBytes, isChunked);

            await AccessTests.RequireRefusalAsync(response, status, code);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Put_AroundTheLimit_RejectsOnlyTheLongerBody(bool isChunked)
    {
        const string Address = "/api/file?path=/own/large";

        using var longer = await SendAsync(HttpMethod.Put, Address, Site.WriteSecret, (2 << 20) + 1, isChunked);
        using var exact = await SendAsync(HttpMethod.Put, Address, Site.WriteSecret, 2 << 20, isChunked);

        await AccessTests.RequireRefusalAsync(longer, HttpStatusCode.RequestEntityTooLarge, "limit");
        Assert.Equal(HttpStatusCode.OK, exact.StatusCode);
    }

    [Theory]
    [InlineData(Site.WriteSecret, HttpStatusCode.RequestEntityTooLarge)]
    [InlineData("wrong", HttpStatusCode.Unauthorized)]
    public async Task Put_RefusedInsteadOfTheExpectedContinue_ClosesTheConnection(string secret, HttpStatusCode status)
    {
        using var client = new HttpClient(new SocketsHttpHandler { Expect100ContinueTimeout = TestTimes.Hang });
        client.DefaultRequestHeaders.ExpectContinue = true;
        client.DefaultRequestHeaders.Authorization = new("Bearer", secret);
        using var body = new ByteArrayContent(new byte[HugeBytes]);

        using var response = await client.PutAsync(new Uri(Site.Address, "/api/raw?path=/own/large&revision=0"), body);

        Assert.Equal(status, response.StatusCode);
        Assert.True(response.Headers.ConnectionClose);
    }

    [Fact]
    public async Task Put_DeclaresALengthAboveTheLimit_IsRejectedUnread()
    {
        var context = new DefaultHttpContext();
        context.Request.Method = HttpMethods.Put;
        context.Request.ContentLength = TransferLimiter.MaxBodyBytes + 1;
        var limiter = new TransferLimiter(_ => Task.CompletedTask);

        var refusal = await Assert.ThrowsAsync<ViewerException>(() => limiter.InvokeAsync(context));

        Assert.Equal("limit", refusal.Code);
    }

    /// <summary>The CSRF check precedes the limit, so it would buffer a form of any size.</summary>
    [Fact]
    public async Task Post_HasItsCsrfTokenInAForm_IsRejectedUnread()
    {
        var csrf = (await Site.GetJsonAsync("/api/session")).GetProperty("csrf").GetString();
        var cookies = new CookieContainer();
        cookies.Add(Site.Cookies);
        using var client = new HttpClient(new SocketsHttpHandler { CookieContainer = cookies });
        using var form = new FormUrlEncodedContent([new("__RequestVerificationToken", csrf)]);

        using var response = await client.PostAsync(new Uri(Site.Address, "/api/session"), form);

        await AccessTests.RequireRefusalAsync(response, HttpStatusCode.Forbidden, "csrf");
    }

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

    /// <summary>Sends a valid write, padded with spaces to the given length.</summary>
    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string address, string secret, int bytes, bool isChunked)
    {
        using var client = new HttpClient { BaseAddress = Site.Address };
        using var request = new HttpRequestMessage(method, address);
        request.Content = new StringContent("""{"revision":0,"encoding":"text","value":""}""".PadRight(bytes), null, Json);
        request.Headers.Authorization = new("Bearer", secret);
        request.Headers.TransferEncodingChunked = isChunked;
        return await client.SendAsync(request);
    }
}
