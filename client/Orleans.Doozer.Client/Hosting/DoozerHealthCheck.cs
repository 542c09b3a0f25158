using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>Reads the cluster's revision, which requires a majority.</summary>
/// <param name="getClient">
/// Resolves the client. It runs inside the check, so that an error fails this check instead of the whole health report.
/// </param>
/// <param name="timeout">
/// The response timeout. It is enforced here, because the host's own timeout looks like a cancellation by the caller.
/// </param>
/// <param name="options">The options that keep their last valid value, if the application has any.</param>
internal sealed class DoozerHealthCheck(Func<IDoozer> getClient, TimeSpan timeout, LastValidOptions? options = null) : IHealthCheck
{
    /// <summary>The default timeout, which is longer than a leader election takes.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(3);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var doozer = getClient();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            var revision = await doozer.RevisionAsync(cancellationToken: deadline.Token).ConfigureAwait(false);
            return options?.DescribeRejected() is { } rejected
                ? HealthCheckResult.Degraded(rejected)
                : HealthCheckResult.Healthy($"the cluster is at revision {revision}");
        }
        catch (Exception exception) when (exception is DoozerException
            || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            var reason = exception is DoozerException
                ? exception.Message
                : (doozer as DoozerClient)?.UnavailableReason ?? "no answer in time";
            var isRejected = exception is DoozerException and not DoozerUnavailableException;
            return new(context.Registration.FailureStatus, isRejected ? reason : $"the cluster does not answer: {reason}");
        }
    }
}
