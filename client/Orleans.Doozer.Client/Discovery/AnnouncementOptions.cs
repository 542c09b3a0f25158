using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>Configures <c>AnnounceDoozerEndpoint</c>.</summary>
public sealed class AnnouncementOptions
{
    /// <summary>
    /// Gets or sets whether the instance is announced only while none of its health checks is unhealthy. A degraded instance
    /// stays announced. The checks of the cluster itself are ignored, because they fail in all instances at once.
    /// </summary>
    public bool WithdrawWhenUnhealthy { get; set; }

    /// <summary>Gets or sets which health checks count, such as those with the tag <c>ready</c>. The default is all.</summary>
    public Func<HealthCheckRegistration, bool>? HealthCheckPredicate { get; set; }

    /// <summary>Gets or sets the pause between two runs of the health checks. The default is 5 s.</summary>
    public TimeSpan HealthCheckInterval { get; set; } = TimeSpan.FromSeconds(5);
}
