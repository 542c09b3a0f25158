using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Microsoft.Extensions.Configuration;

/// <summary>Reads an application's configuration from a cluster.</summary>
public static class DoozerConfigurationExtensions
{
    /// <summary>
    /// Adds the files under a directory as settings, and loads them before it returns: <c>/config/shop/Prices/Discount</c> is
    /// <c>Prices:Discount</c>, and <c>My%20Key</c> is <c>My Key</c>. A trailing newline is removed from each value. Changes
    /// reload immediately, for example in <c>IOptionsMonitor</c>, and deleting a file removes its setting.
    /// </summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="uri">Some of the cluster's nodes: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    /// <param name="directory">The directory, for example <c>/config/shop</c>.</param>
    /// <param name="configure">Configures the behavior while the cluster is unreachable.</param>
    /// <exception cref="DoozerUnavailableException">The cluster did not respond, and there is no local copy.</exception>
    /// <exception cref="InvalidOperationException">A setting cannot be decrypted.</exception>
    public static IConfigurationBuilder AddDoozer(
        this IConfigurationBuilder builder, string uri, string directory, Action<DoozerConfigurationSource>? configure = null)
    {
        ClusterAddress.Require(uri);
        string[] addresses = [.. DoozerUri.ListAddresses(uri).Select(DoozerUri.WithoutPassword)];
        var source = new DoozerConfigurationSource(
            string.Join(", ", addresses), directory, () => DoozerClient.Connect(uri, loggers: NullLoggerFactory.Instance))
        {
            OwnsClient = true,
            Addresses = addresses,
        };
        return builder.Add(source, configure);
    }

    /// <summary>
    /// Adds the files under a directory as settings, using an existing client such as that of a test cluster or of a silo that
    /// hosts the store.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// The client's host has not started yet, and the settings are not optional. Or a setting cannot be decrypted.
    /// </exception>
    public static IConfigurationBuilder AddDoozer(
        this IConfigurationBuilder builder, IDoozer doozer, string directory, Action<DoozerConfigurationSource>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        return builder.Add(new DoozerConfigurationSource("the supplied client", directory, () => doozer), configure);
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
