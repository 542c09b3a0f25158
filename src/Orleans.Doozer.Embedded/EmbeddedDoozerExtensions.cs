using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer;
using Orleans.Doozer.Embedded;
using Orleans.Providers;
using Orleans.Storage;

namespace Orleans.Hosting;

/// <summary>Runs an Orleans application on a store inside its own silos.</summary>
public static class EmbeddedDoozerExtensions
{
    /// <summary>
    /// Adds membership, the default grain storage, <c>PubSubStore</c>, reminders, <c>IDoozer</c> and health checks, and sets the
    /// silo's endpoints. A grain storage or reminder provider that the silo already has stays in use.
    /// </summary>
    /// <remarks>
    /// In the Development environment or with <c>Temporary</c>, the silo can run alone on loopback and keep its data in
    /// <c>doozer-data</c>. Otherwise, it needs a persistent <c>DataDirectory</c> or <c>Peers</c>. With <c>Peers</c>, it is a
    /// storage silo if it has a <c>DataDirectory</c>, and a routing silo otherwise. All ports follow from <c>Address</c>.
    /// <c>Secret</c> or <c>DOOZER_SECRET</c> protects them, and is required off loopback. A cluster whose Doozer grain types have
    /// no prefix sets <c>GrainPrefix</c> to false. <c>CompressState</c> and <c>EncryptState</c> set the defaults of all the
    /// silo's Doozer grain storages. <c>HistoryBytes</c> sizes the history of each store.
    /// </remarks>
    /// <param name="builder">The silo.</param>
    /// <param name="sectionName">The configuration section with the settings, which are read during this call. The startup
    /// fails if a setting for the store, the secret or encryption has changed since.</param>
    /// <exception cref="OrleansConfigurationException">A key is unknown or malformed, or the silo already has membership.
    /// Settings that are missing or do not fit the machine fail only the startup, so a tool can build the host.</exception>
    public static ISiloBuilder UseEmbeddedDoozer(this ISiloBuilder builder, string sectionName = "Orleans:Doozer")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(sectionName);
        var hasStore = EmbeddedNode.AddTo(builder, sectionName);
        if (hasStore)
        {
            builder.Services.AddHealthChecks().Add(new("doozer-settings", CheckSettings, HealthStatus.Degraded, ["ready"]));
        }
        else
        {
            builder.Services.AddHealthChecks().AddDoozer("doozer-ready", tags: ["ready"]);
        }

        builder.Services.AddDoozerClient();
        AddMissingProviders(builder);
        return builder;
    }

    private static SettingsHealthCheck CheckSettings(IServiceProvider silo) =>
        new(DoozerConfigurationProvider.FindAll(silo.GetService<IConfiguration>()));

    private static void AddMissingProviders(ISiloBuilder builder)
    {
        string[] storages = [ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME];
        foreach (var name in storages.Where(name => !Has<IGrainStorage>(builder, name)))
        {
            builder.AddDoozerGrainStorage(name);
        }

        if (!Has<IReminderTable>(builder))
        {
            builder.UseDoozerReminderService();
        }
    }

    private static bool Has<TService>(ISiloBuilder builder, string? key = null) =>
        builder.Services.Any(service => service.ServiceType == typeof(TService) && Equals(service.ServiceKey, key));
}
