using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>Reads the cluster's revision, which requires a majority, and then asks the workers for their problems.</summary>
/// <param name="getClient">
/// Resolves the client. It runs inside the check, so that an error fails this check instead of the whole health report.
/// </param>
/// <param name="timeout">
/// The response timeout. It is enforced here, because the host's own timeout looks like a cancellation by the caller.
/// </param>
/// <param name="workers">The workers whose problems degrade the result.</param>
internal sealed class DoozerHealthCheck(Func<IDoozer> getClient, TimeSpan timeout, params IEnumerable<IClusterWorker> workers)
    : IHealthCheck
{
    /// <summary>The default timeout, which is longer than a leader election takes.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(3);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var result = await CheckClusterAsync(context, cancellationToken).ConfigureAwait(false);
        var settings = new SettingsHealthCheck(workers.OfType<ISettingsSource>());

        // The lowest status is the worst.
        if (settings.FindFailure(context) is { } unloaded && unloaded.Status < result.Status)
        {
            return unloaded;
        }

        return result;
    }

    private async Task<HealthCheckResult> CheckClusterAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        var doozer = getClient();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            var revision = await KnownStore.PeekAsync(() => doozer.RevisionAsync(cancellationToken: deadline.Token))
                .ConfigureAwait(false);
            var found = await Task.WhenAll(workers.Select(AskAsync)).ConfigureAwait(false);
            string[] problems = [.. found.Append((doozer as ILockStore)?.Stalls.Describe()).OfType<string>().Distinct()];
            return problems.Length > 0
                ? HealthCheckResult.Degraded(string.Join("; ", problems))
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

        async Task<string?> AskAsync(IClusterWorker worker)
        {
            try
            {
                return await worker.FindProblemAsync(deadline.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return "the cluster did not confirm in time that this application's background work can proceed";
            }
        }
    }
}
