using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Viewer.Tests.Support;

/// <summary>Hosts a node's web UI on a free port and acts as the browser: cookies, the CSRF header and WebSockets.</summary>
internal sealed class Site : IAsyncDisposable
{
    public const string WriteSecret = "write it";
    public const string ReadSecret = "read it";
    private readonly ViewerHost _host;
    private readonly HttpClient _client;
    private readonly CookieContainer _cookies = new();
    private readonly IStoreNode _store;
    private string _csrf = "";

    private Site(ViewerHost host, ViewerNode shown)
    {
        _host = host;
        _store = shown.State.Serving!.Store;
        Shown = shown;
#pragma warning disable CA5359 // The test has just created this self-signed certificate.
        _client = new HttpClient(new SocketsHttpHandler
        {
            CookieContainer = _cookies,
            SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true },
        })
        { BaseAddress = host.Address };
#pragma warning restore CA5359
    }

    public ViewerNode Shown { get; }

    public Uri Address => _host.Address;

    public CookieCollection Cookies => _cookies.GetAllCookies();

    public static Task<Site> StartAsync(
        DoozerTestNode node, Action<DoozerViewerOptions>? configure = null, TimeProvider? time = null) =>
        StartAsync(node.Services, ["default"], configure, time);

    public static async Task<Site> StartAsync(
        IServiceProvider silo, string[] stores, Action<DoozerViewerOptions>? configure, TimeProvider? time = null,
        Action<ILoggingBuilder>? logging = null)
    {
        var options = new DoozerViewerOptions { Address = new(IPAddress.Loopback, 0), SendTimeout = TestTimes.Hang };
        configure?.Invoke(options);
        var shown = new ViewerNode();
        shown.ServeStores(silo, stores);
        return new(await ViewerHost.StartAsync(shown, options, logging, time ?? new ExtendedTimeouts()), shown);
    }

    public static Task<Site> StartWithSecretsAsync(DoozerTestNode node, Action<DoozerViewerOptions>? configure = null, TimeProvider? time = null) =>
        StartAsync(node, options =>
        {
            options.ReadWriteSecret = WriteSecret;
            options.ReadOnlySecret = ReadSecret;
            configure?.Invoke(options);
        }, time);

    /// <summary>Sends a request with the most recently received CSRF token.</summary>
    public Task<HttpResponseMessage> SendAsync(HttpMethod method, string address, object? body = null, params (string, string)[] headers)
    {
        var request = new HttpRequestMessage(method, address) { Content = body is null ? null : JsonContent.Create(body) };
        if (method != HttpMethod.Get && _csrf.Length > 0)
        {
            request.Headers.Add(ViewerHost.CsrfHeader, _csrf);
        }

        foreach (var (name, value) in headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        return _client.SendAsync(request);
    }

    /// <summary>Sends raw text without a cookie, as an API client does.</summary>
    public async Task<HttpResponseMessage> SendTextAsync(HttpMethod method, string address, string? text, (string Name, string Value) header)
    {
        using var request = new HttpRequestMessage(method, address) { Content = text is null ? null : new StringContent(text) };
        request.Headers.TryAddWithoutValidation(header.Name, header.Value);
        return await _client.SendAsync(request);
    }

    public Task<HttpResponseMessage> GetAsync(string address, params (string, string)[] headers) =>
        SendAsync(HttpMethod.Get, address, null, headers);

    /// <summary>Gets JSON, or fails with the actual response.</summary>
    public async Task<JsonElement> GetJsonAsync(string address)
    {
        using var response = await GetAsync(address);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{address}: {response.StatusCode} {text}");
        return Json(text);
    }

    /// <summary>Requests the session, as the page does on load, and stores the CSRF token.</summary>
    public async Task<JsonElement> GetSessionAsync() => SaveCsrfToken(await GetJsonAsync("/api/session"));

    /// <summary>Signs in and returns the HTTP status.</summary>
    public async Task<HttpStatusCode> SignInAsync(string secret)
    {
        await GetSessionAsync();
        using var response = await SendAsync(HttpMethod.Post, "/api/session", new { secret });
        if (response.IsSuccessStatusCode)
        {
            SaveCsrfToken(Json(await response.Content.ReadAsStringAsync()));
        }

        return response.StatusCode;
    }

    /// <summary>Opens the page's socket.</summary>
    /// <param name="origin">The Origin header. Defaults to this site.</param>
    /// <param name="receiveBuffer">The kernel's receive buffer size in bytes. The default is several megabytes.</param>
    public async Task<PageSocket> ConnectAsync(string? origin = null, int? receiveBuffer = null, string? bearer = null)
    {
        var socket = new ClientWebSocket();
        using var handler = new HttpMessageInvoker(new SocketsHttpHandler
        {
            CookieContainer = _cookies,
            ConnectCallback = (context, cancellationToken) => OpenAsync(context.DnsEndPoint, receiveBuffer, cancellationToken),
        });
        if (bearer is not null)
        {
            socket.Options.SetRequestHeader("Authorization", $"Bearer {bearer}");
        }

        socket.Options.CollectHttpResponseDetails = true;
        socket.Options.SetRequestHeader("Origin", origin ?? Address.GetLeftPart(UriPartial.Authority));
        try
        {
            await socket.ConnectAsync(new UriBuilder(Address) { Scheme = "ws", Path = "/api/live" }.Uri, handler, CancellationToken.None);
        }
        catch (WebSocketException)
        {
            var status = socket.HttpStatusCode;
            socket.Dispose();
            throw new HttpRequestException("the socket was refused", null, status);
        }

        return new(socket);
    }

    /// <summary>Sets a file directly in the store, bypassing the web UI.</summary>
    public Task<long> SetAsync(string path, string value) => SetAsync(path, Encoding.UTF8.GetBytes(value));

    public Task<long> SetAsync(string path, byte[] value) => WriteAsync(WriteKind.Set, path, value);

    public Task<long> DeleteAsync(string path) => WriteAsync(WriteKind.Delete, path, []);

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _host.DisposeAsync();
        Shown.Dispose();
    }

    private static async ValueTask<Stream> OpenAsync(EndPoint server, int? receiveBuffer, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        if (receiveBuffer is { } bytes)
        {
            socket.ReceiveBufferSize = bytes;
        }

        await socket.ConnectAsync(server, cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private async Task<long> WriteAsync(WriteKind kind, string path, byte[] value)
    {
        var request = new WriteRequest(_store.NewRequestId(), kind, path, value, Revision.Clobber);
        var reply = await _store.WriteAsync(request, CancellationToken.None);
        Assert.Equal(DoozerErrorCode.None, reply.Error);
        return reply.Revision.Value;
    }

    private JsonElement SaveCsrfToken(JsonElement session)
    {
        _csrf = session.GetProperty("csrf").GetString()!;
        return session;
    }

    private static JsonElement Json(string text) => JsonElement.Parse(text);
}
