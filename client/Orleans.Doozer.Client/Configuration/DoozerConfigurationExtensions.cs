using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer;

#pragma warning disable IDE0130 // A hosting verb lives where .NET users look for it.

namespace Microsoft.Extensions.Configuration;

/// <summary>Reads an application's configuration from a cluster.</summary>
public static class DoozerConfigurationExtensions
{
    /// <summary>
    /// Adds the files below a directory as settings: <c>/config/shop/Prices/Discount</c> is <c>Prices:Discount</c>. They are there when this returns.
    /// A line end at the end of a file is no part of its setting, and <c>My%20Key</c> is the setting <c>My Key</c>. Each change is seen at once, by <c>IOptionsMonitor</c> for example, and a file that is deleted takes its setting away.
    /// </summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="uri">Some of the cluster's nodes: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    /// <param name="directory">The directory, for example <c>/config/shop</c>.</param>
    /// <param name="configure">What to do while the cluster is away.</param>
    /// <exception cref="DoozerUnavailableException">The cluster did not answer, and there is no last copy.</exception>
    public static IConfigurationBuilder AddDoozer(
        this IConfigurationBuilder builder, string uri, string directory, Action<DoozerConfigurationSource>? configure = null)
    {
        ClusterAddress.Require(uri);
        return builder.Add(new DoozerConfigurationSource(uri, directory, () => DoozerClient.Connect(uri, loggers: NullLoggerFactory.Instance)) { OwnsClient = true }, configure);
    }

    /// <summary>The same, over a client that is there already: that of a test's cluster, or of silos that have the store themselves.</summary>
    /// <exception cref="InvalidOperationException">The client needs a host that is not started yet, and the settings are not optional.</exception>
    public static IConfigurationBuilder AddDoozer(
        this IConfigurationBuilder builder, IDoozer doozer, string directory, Action<DoozerConfigurationSource>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        return builder.Add(new DoozerConfigurationSource("the client that was given", directory, () => doozer), configure);
    }

    private static IConfigurationBuilder Add(
        this IConfigurationBuilder builder, DoozerConfigurationSource source, Action<DoozerConfigurationSource>? configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        DoozerPath.Require(source.Directory);
        configure?.Invoke(source);
        return builder.Add(source);
    }
}
