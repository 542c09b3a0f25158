namespace Orleans.Doozer.Protocol.Wire;

/// <summary>
/// A second connection to a node, for small requests that must not wait behind large ones. Requests share it for a few seconds,
/// because a TLS handshake for each would overload a node that is already slow. It is then replaced, because a load balancer may
/// have led it to another node.
/// </summary>
/// <param name="open">Opens a connection.</param>
/// <param name="ownerClosed">Completes when the main connection closes, which closes this one too.</param>
/// <param name="time">The clock.</param>
internal sealed class SideConnection(Func<CancellationToken, Task<WireConnection>> open, Task ownerClosed, TimeProvider time)
{
    /// <summary>The time for connecting, and for which a returned connection at least stays open.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>The time for which requests share a connection.</summary>
    internal static readonly TimeSpan ReuseTime = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private Task<WireConnection>? _current;
    private long _openedAt;

    /// <summary>Returns the connection, and opens one if necessary. The caller must not dispose it.</summary>
    internal Task<WireConnection> GetAsync()
    {
        lock (_lock)
        {
            if (_current is not null && IsUsable(_current) && time.GetElapsedTime(_openedAt) < ReuseTime)
            {
                return _current;
            }

            _openedAt = time.GetTimestamp();
            _current = OpenAsync();
            return _current;
        }
    }

    private static bool IsUsable(Task<WireConnection> connection) =>
        !connection.IsCompleted || (connection.IsCompletedSuccessfully && connection.Result.IsOpen);

    private async Task<WireConnection> OpenAsync()
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        var connection = await open(timeout.Token).ConfigureAwait(false);
        _ = CloseLaterAsync(connection);
        return connection;
    }

    private async Task CloseLaterAsync(WireConnection connection)
    {
        await ownerClosed.WaitAsync(ReuseTime + Timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        connection.Dispose();
    }
}
