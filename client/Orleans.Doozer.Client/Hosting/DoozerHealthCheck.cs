using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>Asks the cluster for its revision, which takes a majority.</summary>
/// <param name="find">Finds the store. Whatever is wrong with that is the check's result: outside of it, the application could not tell its health at all.</param>
/// <param name="timeout">How long the answer may take. It counts here, since the host's own time limit looks like somebody who asked and has gone.</param>
/// <param name="options">The options that keep their last valid value, if the application has any.</param>
internal sealed class DoozerHealthCheck(Func<IDoozer> find, TimeSpan timeout, LastValidOptions? options = null) : IHealthCheck
{
    /// <summary>So long an answer may take. An election takes less.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var doozer = find();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        end.CancelAfter(timeout);
        try
        {
            var revision = await doozer.RevisionAsync(cancellationToken: end.Token).ConfigureAwait(false);
            return options?.DescribeRejected() is { } rejected
                ? HealthCheckResult.Degraded(rejected)
                : HealthCheckResult.Healthy($"the cluster is at revision {revision}");
        }
        catch (Exception exception) when (exception is DoozerException || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            var reason = exception is DoozerException ? exception.Message : (doozer as DoozerClient)?.Trouble ?? "no answer in time";
            var isRefusal = exception is DoozerException and not DoozerUnavailableException;
            return new(context.Registration.FailureStatus, isRefusal ? reason : $"the cluster does not answer: {reason}");
        }
    }
}
