using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Reports old and failed events. The result is at worst degraded, because all processes see the same backlog, and restarting
/// them would not shrink it.
/// </summary>
internal sealed class BacklogHealthCheck(IReadOnlyList<StreamStore> stores) : IHealthCheck
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (stores.Count == 0)
        {
            return HealthCheckResult.Degraded(
                "no streams were checked, because this process has no Doozer stream provider; add one with AddDoozerStreams");
        }

        var results = await Task.WhenAll(stores.Select(store => CheckAsync(store, cancellationToken))).ConfigureAwait(false);
        return new(results.Min(result => result.Status), string.Join("; ", results.Select(result => result.Description)));
    }

    private static async Task<HealthCheckResult> CheckAsync(StreamStore store, CancellationToken cancellationToken)
    {
        try
        {
            var queues = await BacklogReader.ReadAsync(store, cancellationToken).ConfigureAwait(false);
            var age = queues.Max(queue => queue.Age);
            var failed = queues.Sum(queue => queue.Failed);
            var text = $"{store.Files.Root} has {queues.Sum(queue => queue.Queued)} queued and {failed} failed batches, and the "
                + $"oldest queued one is {(long)age.TotalSeconds} s old";
            return failed > 0 || age > MaxAge ? HealthCheckResult.Degraded(text) : HealthCheckResult.Healthy(text);
        }
        catch (DoozerException exception)
        {
            return HealthCheckResult.Degraded($"the backlog of {store.Files.Root} is unknown: {exception.Message}");
        }
    }
}
