using Microsoft.Extensions.Logging;
using Orleans.Messaging;
using Orleans.Runtime.Messaging;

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
    private Exception? _lastFailure;

    /// <inheritdoc/>
    public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
    {
        var cause = exception.GetBaseException();
        if (cause is OrleansConfigurationException or ArgumentException or FormatException)
        {
            return false;
        }

        // For a second after a failed connection, Orleans reports only that it does not try again yet.
        if (cause is not ConnectionFailedException || !IsRejection(_lastFailure))
        {
            Report(exception);
        }

        await Task.Delay(RetryDelay, _time, cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <summary>Determines whether a gateway has accepted the connection, but Orleans' handshake has failed.</summary>
    /// <remarks>The gateway closes the connection, which cancels the handshake unless the handshake notices it first.</remarks>
    private static bool IsRejection(Exception? failure)
    {
        var cause = (failure as ConnectionFailedException)?.GetBaseException();
        return cause is OperationCanceledException || cause?.GetType() == typeof(InvalidOperationException);
    }

    private void Report(Exception failure)
    {
        _lastFailure = failure;
        var cause = failure.GetBaseException();
        if (IsRejection(failure))
        {
            // The gateway also closes the connection, so Orleans' own message does not always name the IDs.
            _reporter.ReportRejection(
                $"the handshake failed, as it does if the silos' ClusterId is not the cluster's name ({cause.Message})");
            return;
        }

        var reason = connection.Progress.StalledTime > StallThreshold
            ? $"{cause.Message}; this machine is overloaded, "
                + $"and this program has waited {connection.Progress.StalledTime.TotalSeconds:0} s for CPU time"
            : cause.Message;
        _reporter.ReportFailure(reason, cause is NodeNotReadyException);
    }
}
