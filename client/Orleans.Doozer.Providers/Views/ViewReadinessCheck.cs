using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>
/// Keeps a starting silo out of service while its queries would wait for a first load. No other fault of a view counts, because
/// all silos see the same states, and would all leave the service.
/// </summary>
internal sealed class ViewReadinessCheck(SiloViews silo) : IHealthCheck
{
    public const string Name = "doozer-views-loaded";

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var loading = silo.Views.Values.Where(static view => view.IsInFirstLoad)
            .Select(static view => $"{view.Subject} is loading, and has {view.Table.Entries.Count} rows")
            .ToList();
        return Task.FromResult(
            loading.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(string.Join("; ", loading)));
    }
}
