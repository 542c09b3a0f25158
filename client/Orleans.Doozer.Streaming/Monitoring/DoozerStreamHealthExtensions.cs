using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer.Streaming;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the health check of Doozer's stream providers.</summary>
public static class DoozerStreamHealthExtensions
{
    /// <summary>
    /// Adds a health check that is degraded, and never unhealthy, if a provider of this process has failed events, has an event
    /// that has been queued or due for over a minute, or cannot read its store.
    /// </summary>
    public static IHealthChecksBuilder AddDoozerStreams(
        this IHealthChecksBuilder builder, string name = "doozer-streams", IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(
            new(name, provider => new BacklogHealthCheck(StreamRegistration.GetStores(provider)), HealthStatus.Degraded, tags));
    }
}
