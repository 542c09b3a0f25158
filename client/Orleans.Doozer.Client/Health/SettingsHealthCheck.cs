using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>Fails until each configuration source has loaded once, because the application would answer with defaults.</summary>
internal sealed class SettingsHealthCheck(IEnumerable<ISettingsSource> sources) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(FindFailure(context) ?? HealthCheckResult.Healthy());

    /// <summary>Returns the result for the sources that have not loaded, or null if all have.</summary>
    public HealthCheckResult? FindFailure(HealthCheckContext context)
    {
        var unloaded = sources.Select(source => (source.LoadsAfterHostStart, Problem: source.DescribeUnloaded()))
            .Where(source => source.Problem is not null)
            .ToList();
        if (unloaded.Count == 0)
        {
            return null;
        }

        // A silo must declare the settings in its own store optional, which does not mean that it can serve without them.
        var isRequired = unloaded.Exists(source => source.LoadsAfterHostStart);
        var status = isRequired ? HealthStatus.Unhealthy : context.Registration.FailureStatus;
        return new(status, string.Join("; ", unloaded.Select(source => source.Problem)));
    }
}
