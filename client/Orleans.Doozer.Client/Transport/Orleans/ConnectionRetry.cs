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
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    // A shorter stall of this process cannot make a node appear unresponsive.
    private static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(1);
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly ConnectionReporter _reporter = new(connection, $"{gateways}", logger, time ?? TimeProvider.System);

    /// <inheritdoc/>
    public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
    {
        var cause = exception.GetBaseException();
        if (cause is OrleansConfigurationException or ArgumentException or FormatException)
        {
            return false;
        }

        var reason = connection.Progress.StalledTime > StallThreshold
            ? $"{cause.Message}; this machine is overloaded, "
                + $"and this program has waited {connection.Progress.StalledTime.TotalSeconds:0} s for CPU time"
            : cause.Message;
        _reporter.ReportFailure(reason, cause is NodeNotReadyException);
        await Task.Delay(RetryDelay, _time, cancellationToken).ConfigureAwait(false);
        return true;
    }
}
