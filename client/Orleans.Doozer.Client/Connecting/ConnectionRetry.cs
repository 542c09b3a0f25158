using Microsoft.Extensions.Logging;
using Orleans.Messaging;

namespace Orleans.Doozer;

/// <summary>
/// Lets an application start before its cluster. The Orleans client retries until startup is canceled, and periodically logs
/// which nodes it is waiting for. A configuration error fails the startup immediately.
/// </summary>
internal sealed class ConnectionRetry(
    ClusterConnection connection, IGatewayListProvider gateways, ILogger<ConnectionRetry> logger, TimeProvider? time = null)
    : IClientConnectionRetryFilter
{
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SayEvery = TimeSpan.FromSeconds(10);

    // A shorter stall of this process cannot make a node appear unresponsive.
    private static readonly TimeSpan Noticeable = TimeSpan.FromSeconds(1);
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private long? _saidAt;

    /// <inheritdoc/>
    public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
    {
        var cause = exception.GetBaseException();
        if (cause is OrleansConfigurationException or ArgumentException or FormatException)
        {
            return false;
        }

        var reason = connection.HeldUp > Noticeable
            ? $"{cause.Message}; the processors of this machine are busy, "
                + $"and this program has waited {connection.HeldUp.TotalSeconds:0} s for one"
            : cause.Message;
        connection.Problem = $"there is no connection to the cluster at {gateways}: {reason}";
        if (_saidAt is not { } saidAt || _time.GetElapsedTime(saidAt) >= SayEvery)
        {
            _saidAt = _time.GetTimestamp();
            logger.Waiting(gateways, cause is NodeNotReadyException, reason);
        }

        await Task.Delay(Pause, _time, cancellationToken).ConfigureAwait(false);
        return true;
    }
}
