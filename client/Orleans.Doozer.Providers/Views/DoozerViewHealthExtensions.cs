using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the health check of a silo's state views and unique keys.</summary>
public static class DoozerViewHealthExtensions
{
    /// <summary>
    /// Adds a health check that is degraded, and never unhealthy, if a view is not current within 15 s, a state cannot be read, or
    /// two grains have the same value of a unique key.
    /// </summary>
    public static IHealthChecksBuilder AddDoozerViews(
        this IHealthChecksBuilder builder, string name = "doozer-views", IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(
            new(name, provider => new ViewHealthCheck(provider.GetService<SiloViews>()), HealthStatus.Degraded, tags));
    }
}
