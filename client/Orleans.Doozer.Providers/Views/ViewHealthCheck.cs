using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>
/// Reports views that cannot answer, and duplicates of unique keys. The result is at worst degraded, because all silos see the
/// same states, and a restart would only load them again.
/// </summary>
internal sealed class ViewHealthCheck(SiloViews? silo) : IHealthCheck
{
    private const int NamedProblems = 20;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (silo is null)
        {
            return HealthCheckResult.Degraded(
                "no views were checked, because this process has none; add one with AddStateView or AddUniqueKey");
        }

        var checks = silo.Views.Select(each => CheckAsync(each.Value, each.Key.IsUnique, cancellationToken));
        var results = await Task.WhenAll(checks).ConfigureAwait(false);
        return new(results.Min(result => result.Status), string.Join("; ", results.Select(result => result.Description)));
    }

    private static async Task<HealthCheckResult> CheckAsync(ViewFollower view, bool isUnique, CancellationToken cancellationToken)
    {
        ViewTable table;
        try
        {
            table = await view.CatchUpAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is DoozerException or OrleansException)
        {
            return HealthCheckResult.Degraded($"{view.Subject} has {view.Table.Entries.Count} rows, and lags by "
                + $"{(long)view.Lag.TotalSeconds} s: {exception.Message}");
        }

        var problem = view.DescribeUnreadable(table, NamedProblems) ?? (isUnique ? view.DescribeDuplicates(table, NamedProblems) : null);
        return problem is null
            ? HealthCheckResult.Healthy($"{view.Subject} is current, and has {table.Entries.Count} rows")
            : HealthCheckResult.Degraded(problem);
    }
}
