using System.Net.WebSockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Fuzzing;

/// <summary>The WebSocket of a page, which closes after its last message.</summary>
/// <param name="messages">The messages to send.</param>
/// <param name="received">Receives the server's output.</param>
/// <param name="time">Advances one second before each message, so that the node has at least a status update to send.</param>
internal sealed class PageSocket(Queue<byte[]> messages, Stream received, FakeTimeProvider time) : WebSocket, IHttpWebSocketFeature
{
    private static readonly TimeSpan StateInterval = TimeSpan.FromSeconds(1);
    private TaskCompletionSource _told = new();
    private int _sent;

    public override WebSocketCloseStatus? CloseStatus => null;

    public override string? CloseStatusDescription => null;

    public override WebSocketState State => WebSocketState.Open;

    public override string? SubProtocol => null;

    public bool IsWebSocketRequest => true;

    public Task<WebSocket> AcceptAsync(WebSocketAcceptContext context) => Task.FromResult<WebSocket>(this);

    public override async Task<WebSocketReceiveResult> ReceiveAsync(ArraySegment<byte> buffer, CancellationToken cancellationToken)
    {
        if (_sent == 0)
        {
            _told = new();
            time.Advance(StateInterval);
            await _told.Task.WaitAsync(cancellationToken);
        }

        if (!messages.TryPeek(out var message))
        {
            return new(0, WebSocketMessageType.Close, true);
        }

        var count = Math.Min(message.Length - _sent, buffer.Count);
        message.AsSpan(_sent, count).CopyTo(buffer);
        _sent += count;
        if (_sent < message.Length)
        {
            return new(count, WebSocketMessageType.Text, false);
        }

        _sent = 0;
        messages.Dequeue();
        return new(count, WebSocketMessageType.Text, true);
    }

    public override Task SendAsync(ArraySegment<byte> buffer, WebSocketMessageType messageType, bool endOfMessage, CancellationToken cancellationToken)
    {
        received.Write(buffer);
        _told.TrySetResult();
        return Task.CompletedTask;
    }

    public override Task CloseAsync(WebSocketCloseStatus closeStatus, string? statusDescription, CancellationToken cancellationToken) => Task.CompletedTask;

    public override Task CloseOutputAsync(WebSocketCloseStatus closeStatus, string? statusDescription, CancellationToken cancellationToken)
    {
        messages.Clear();
        _told.TrySetResult();
        return Task.CompletedTask;
    }

    public override void Abort()
    {
    }

    public override void Dispose()
    {
    }
}
