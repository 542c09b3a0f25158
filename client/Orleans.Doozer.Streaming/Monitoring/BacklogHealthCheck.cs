using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Reports old, overdue and failed events. The result is at worst degraded, because all processes see the same backlog, and
/// restarting them would not shrink it.
/// </summary>
internal sealed class BacklogHealthCheck(IReadOnlyList<StreamStore> stores) : IHealthCheck
{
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
            var totals = StreamTotals.Sum(await BacklogReader.ReadAsync(store, cancellationToken).ConfigureAwait(false));
            var text = $"{store.Files.Root} has {totals.Queued} queued and {totals.Failed} failed batches, and the oldest queued "
                + $"one is {(long)totals.Age.TotalSeconds} s old";
            if (totals.OverdueProblem is { } overdue)
            {
                text += $"; {overdue}, so {FailureHints.OverdueRemedy}";
            }

            if (totals.Queued > 0 && await BacklogReader.LacksRoomAsync(store, cancellationToken).ConfigureAwait(false))
            {
                text += $"; a subscriber has no room for its writes, so {FailureHints.RoomRemedy}";
            }
            else if (!totals.NeedsAttention)
            {
                return HealthCheckResult.Healthy(text);
            }

            var option = store.Client.Store == "default" ? "" : $" --store {ShellWord.Of(store.Client.Store)}";
            return HealthCheckResult.Degraded($"{text} ('doozer streams{option}' shows the streams and the causes)");
        }
        catch (DoozerException exception)
        {
            return HealthCheckResult.Degraded($"the backlog of {store.Files.Root} is unknown: {exception.Message}");
        }
    }
}
