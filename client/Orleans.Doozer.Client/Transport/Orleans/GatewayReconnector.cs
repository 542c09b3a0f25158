using System.Net;

namespace Orleans.Doozer;

/// <summary>
/// Reopens an Orleans client's closed gateway connections. Orleans reconnects only to send a request. Until then, a gateway that
/// has known the client holds back its replies and observer calls for a minute, although other gateways could deliver them.
/// </summary>
/// <param name="connect">Opens a connection unless there is one, and returns whether that succeeded.</param>
/// <param name="time">The clock of the backoff.</param>
internal sealed class GatewayReconnector(Func<IPEndPoint, Task<bool>> connect, TimeProvider time) : IDisposable
{
    /// <summary>The number of attempts. They span the minute after which a gateway forgets a client.</summary>
    public const int MaxAttempts = 17;

    /// <summary>The first pause. Orleans rejects an earlier attempt after a failure.</summary>
    public static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);

    // A request may reopen the connection during a pause, and a further close then waits for the rest of that pause.
    private const int MaxDoublings = 2;
    private readonly Lock _lock = new();

    // Each gateway that is being reconnected, and whether a connection has closed since its latest attempt began.
    private readonly Dictionary<IPEndPoint, bool> _hasClosed = [];
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Starts to reconnect, unless that is in progress.</summary>
    public void OnClosed(IPEndPoint gateway)
    {
        lock (_lock)
        {
            if (!_hasClosed.TryAdd(gateway, true))
            {
                _hasClosed[gateway] = true;
                return;
            }
        }

        _ = EmptyContext.Run(() => ReconnectAsync(gateway));
    }

    public void Dispose() => _stop.Cancel();

    private async Task ReconnectAsync(IPEndPoint gateway)
    {
        for (var attempt = 1; !_stop.IsCancellationRequested; attempt++)
        {
            lock (_lock)
            {
                _hasClosed[gateway] = false;
            }

            // A success is followed by a pause too, so that a gateway that closes each connection causes no busy loop.
            var isConnected = await connect(gateway).ConfigureAwait(false);
            var pause = isConnected ? FirstPause : FirstPause * (1 << Math.Min(attempt - 1, MaxDoublings));
            await Task.Delay(pause, time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_lock)
            {
                if (attempt == MaxAttempts || (isConnected && !_hasClosed[gateway]))
                {
                    _hasClosed.Remove(gateway);
                    return;
                }
            }
        }
    }
}
