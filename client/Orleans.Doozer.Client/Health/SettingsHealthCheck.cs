using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>Fails until each configuration source has loaded once, because the application would answer with defaults.</summary>
internal sealed class SettingsHealthCheck(IEnumerable<ISettingsSource> providers) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(FindFailure(context.Registration.FailureStatus) ?? HealthCheckResult.Healthy());

    /// <summary>Returns the result for the sources that have not loaded, or null if all have.</summary>
    /// <param name="optional">The status for a source without which the application has chosen to start.</param>
    public HealthCheckResult? FindFailure(HealthStatus optional)
    {
        var status = optional;
        List<string> problems = [];
        foreach (var provider in providers)
        {
            if (provider.DescribeUnloaded() is not { } problem)
            {
                continue;
            }

            problems.Add(problem);

            // A silo must declare the settings in its own store optional, which does not mean that it can serve without them.
            if (provider.LoadsAfterHostStart)
            {
                status = HealthStatus.Unhealthy;
            }
        }

        return problems.Count == 0 ? null : new(status, string.Join("; ", problems));
    }
}
