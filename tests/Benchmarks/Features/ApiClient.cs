using System.Net.WebSockets;
using System.Text.Json;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>Calls a node's HTTP API with the cluster secret, and counts the requests.</summary>
internal sealed class ApiClient(int port) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new($"http://127.0.0.1:{port}/api/"),
        DefaultRequestHeaders = { Authorization = new("Bearer", Environment.GetEnvironmentVariable("DOOZER_SECRET")) },
    };

    private long _requests;

    public long Requests => Interlocked.Read(ref _requests);

    public Task<JsonElement> GetAsync(string route) => SendAsync(HttpMethod.Get, route);

    public Task<JsonElement> PostAsync(string route, object? body = null) =>
        SendAsync(HttpMethod.Post, route, JsonContent.Create(body));

    public async Task<JsonElement> SendAsync(HttpMethod method, string route, HttpContent? content = null) =>
        JsonElement.Parse(await SendRawAsync(method, route, content));

    public async Task<byte[]> SendRawAsync(HttpMethod method, string route, HttpContent? content = null)
    {
        Interlocked.Increment(ref _requests);
        using var request = new HttpRequestMessage(method, route) { Content = content };
        using var response = await _http.SendAsync(request);
        return response.IsSuccessStatusCode
            ? await response.Content.ReadAsByteArrayAsync()
            : throw new HttpRequestException($"{method} {route} failed: {await response.Content.ReadAsStringAsync()}");
    }

    /// <summary>Reads the pages of a list until they have a number of items.</summary>
    /// <param name="count">The number of items.</param>
    /// <param name="route">The route with the parameters of all pages.</param>
    /// <param name="list">The name of the array in a page.</param>
    /// <param name="next">Returns the parameter for the next page, from a page and its last item.</param>
    /// <param name="position">The parameter for the first page.</param>
    public async Task ReadPagesAsync(
        int count, string route, string list, Func<JsonElement, JsonElement, string> next, string position = "")
    {
        var read = 0;
        while (read < count)
        {
            var page = await GetAsync($"{route}&{position}");
            var items = page.GetProperty(list);
            read += items.GetArrayLength();
            if (read < count)
            {
                position = next(page, items.EnumerateArray().LastOrDefault());
            }
        }

        Trial.Require(read, count);
    }

    /// <summary>Watches a glob over a WebSocket, as the web UI does, until a number of events have arrived.</summary>
    public async Task WatchAsync(int count, string glob, Revision from)
    {
        Interlocked.Increment(ref _requests);
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new($"ws://127.0.0.1:{port}/api/live"), _http, CancellationToken.None);
        var watch = new { type = "watch", id = "files", glob, from = from.Value, mode = "all" };
        await socket.SendAsync(
            JsonSerializer.SerializeToUtf8Bytes(watch), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        for (var received = 0; received < count;)
        {
            await using var stream = WebSocketStream.CreateReadableMessageStream(socket);
            using var message = await JsonDocument.ParseAsync(stream);
            if (message.RootElement.TryGetProperty("events", out var events))
            {
                received += events.GetArrayLength();
            }
        }
    }

    public void Dispose() => _http.Dispose();
}
