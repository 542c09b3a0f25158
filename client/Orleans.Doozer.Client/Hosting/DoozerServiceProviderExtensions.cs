using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer;

#pragma warning disable IDE0130 // Hosting extensions belong in the namespace where .NET users expect them.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Creates further clients from an application's services.</summary>
public static class DoozerServiceProviderExtensions
{
    /// <summary>
    /// Creates a client of another store or cluster, with the options, credentials and logging of the application's own client.
    /// The caller disposes it.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="store">The store's name, or null for the store of the application's options.</param>
    /// <param name="uri">Some of the cluster's nodes, or null for the cluster of <c>AddDoozerClient</c>.</param>
    /// <exception cref="ArgumentException">The URI or an option is invalid.</exception>
    /// <exception cref="InvalidOperationException">There is neither a URI nor a call of <c>AddDoozerClient</c>.</exception>
    public static DoozerClient CreateDoozerClient(this IServiceProvider services, string? store, string? uri = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.GetRequiredService<IOptionsFactory<DoozerClientOptions>>().Create(Options.Options.DefaultName);
        options.Store = store ?? options.Store;
        uri ??= RequireRegistration(services, options.Store).Uri;
        var time = DoozerClock.Of(services);
        if (uri is null)
        {
            return new(services.GetRequiredService<IClusterClient>(), options, time);
        }

        return DoozerClient.Connect(uri, options, services.GetService<ILoggerFactory>(), time);
    }

    private static ClientRegistration RequireRegistration(IServiceProvider services, string store) =>
        services.GetService<ClientRegistration>() ?? throw new InvalidOperationException(
            $"No client of the store '{store}' can be created, because its cluster is unknown. "
            + "Call AddDoozerClient, or pass the address of the cluster.");
}
