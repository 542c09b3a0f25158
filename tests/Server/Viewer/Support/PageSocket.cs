using System.Net.WebSockets;
using System.Text.Json;

namespace Orleans.Doozer.Viewer.Tests.Support;

/// <summary>The browser's side of the WebSocket.</summary>
internal sealed class PageSocket(ClientWebSocket socket) : IDisposable
{
    // One timeout covers all waits. Some frames arrive every second, so a test that missed a frame would otherwise hang.
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(1));

    /// <summary>The server's close code, or null while the socket is open.</summary>
    public int? CloseCode => (int?)socket.CloseStatus;

    public Task SendAsync(object message) => SendTextAsync(JsonSerializer.SerializeToUtf8Bytes(message));

    public Task SendTextAsync(byte[] text) => socket.SendAsync(text, WebSocketMessageType.Text, true, CancellationToken.None);

    /// <summary>Receives the next frame, or null if the server has closed the socket.</summary>
    public async Task<JsonElement?> ReceiveAsync()
    {
        var buffer = new byte[1 << 20];
        var length = 0;
        while (true)
        {
            var part = await socket.ReceiveAsync(buffer.AsMemory(length), _timeout.Token);
            if (part.MessageType == WebSocketMessageType.Close)
            {
                return null;
            }

            length += part.Count;
            if (part.EndOfMessage)
            {
                return JsonDocument.Parse(buffer.AsMemory(0, length)).RootElement;
            }
        }
    }

    /// <summary>Receives the next frame of one of the specified types.</summary>
    public async Task<JsonElement> ReceiveAsync(params string[] types)
    {
        while (await ReceiveAsync() is { } frame)
        {
            if (types.Contains(frame.GetProperty("type").GetString()))
            {
                return frame;
            }
        }

        throw new InvalidOperationException($"the server closed with {CloseCode} before it sent {string.Join(" or ", types)}");
    }

    /// <summary>Reads until the server closes.</summary>
    /// <returns>The close code.</returns>
    public async Task<int?> ReceiveCloseAsync()
    {
        while (await ReceiveAsync() is not null)
        {
        }

        return CloseCode;
    }

    public void Dispose()
    {
        _timeout.Dispose();
        socket.Dispose();
    }
}
