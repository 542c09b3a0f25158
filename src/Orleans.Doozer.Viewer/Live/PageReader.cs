using System.Net.WebSockets;
using System.Text.Json;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Live;

/// <summary>Reads a page's messages from its WebSocket.</summary>
internal sealed class PageReader(WebSocket socket)
{
    private const int BytesMax = 64 * 1024;
    private readonly byte[] _buffer = new byte[BytesMax];

    /// <summary>Returns the next message, or null if the page has closed the connection.</summary>
    /// <exception cref="JsonException">The message is invalid.</exception>
    public async Task<PageMessage?> ReadAsync(CancellationToken cancellationToken)
    {
        var length = 0;
        while (true)
        {
            var part = await socket.ReceiveAsync(_buffer.AsMemory(length), cancellationToken);
            if (part.MessageType == WebSocketMessageType.Close)
            {
                return null;
            }

            length += part.Count;
            if (part.MessageType == WebSocketMessageType.Binary)
            {
                throw new JsonException("a message must be text");
            }

            if (part.EndOfMessage)
            {
                return JsonSerializer.Deserialize(_buffer.AsSpan(0, length), ViewerJson.Shapes.PageMessage)
                    ?? throw new JsonException("the message must not be null");
            }

            if (length == BytesMax)
            {
                throw new JsonException($"a message can have at most {BytesMax} bytes");
            }
        }
    }
}
