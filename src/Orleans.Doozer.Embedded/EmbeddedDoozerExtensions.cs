using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Embedded;
using Orleans.Doozer.Security;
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
    /// Without settings, the silo runs alone on loopback and keeps its data in <c>doozer-data</c>. With <c>Peers</c>, it is a
    /// storage silo if it has a <c>DataDirectory</c>, and a routing silo otherwise. All ports follow from <c>Address</c>.
    /// <c>Secret</c> or <c>DOOZER_SECRET</c> protects them, and is required off loopback. A cluster whose Doozer grain types have
    /// no prefix sets <c>GrainPrefix</c> to false.
    /// </remarks>
    /// <param name="builder">The silo.</param>
    /// <param name="sectionName">The configuration section with the settings, which are read during this call.</param>
    /// <exception cref="OrleansConfigurationException">A setting is invalid, or the silo already has membership.</exception>
    public static ISiloBuilder UseEmbeddedDoozer(this ISiloBuilder builder, string sectionName = "Orleans:Doozer")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(sectionName);
        if (Has<IMembershipTable>(builder))
        {
            throw MembershipValidator.CreateError();
        }

        var settings = new SiloSection(builder.Configuration, sectionName);
        var plan = SiloPlan.Create(settings, Machine.Read());
        AddMembership(builder, plan);
        if (plan.DataDirectory is null)
        {
            builder.Services.AddHealthChecks().AddDoozer("doozer-ready", tags: ["ready"]);
        }
        else
        {
            AddStore(builder, plan);
        }

        if (settings.GrainPrefix)
        {
            builder.UseDoozerGrainPrefix();
        }

        builder.Services.AddDoozerClient();
        AddMissingProviders(builder);
        return builder;
    }

    private static void AddMembership(ISiloBuilder builder, SiloPlan plan)
    {
        var identity = Open(plan.Credentials);
        builder.Services.AddSingleton<IConfigurationValidator, MembershipValidator>();
        SiloEndpoints.AddTo(builder.Services, plan);
        builder.UseDoozerClustering(
            ListenAt(plan, plan.Self.RegisterPort), plan.Peers.Select(peer => peer.Register), directory: null);
        builder.Configure<DoozerClusteringOptions>(clustering =>
        {
            clustering.AdvertisedAddress = plan.Self.Register;
            clustering.Identity = identity;
        });
    }

    private static void AddStore(ISiloBuilder builder, SiloPlan plan)
    {
        builder.AddDoozer(store => store.DataDirectory = plan.DataDirectory);
        builder.AddDoozerEndpoints(endpoints =>
        {
            endpoints.Listen = ListenAt(plan, plan.Self.Port);
            endpoints.Advertise = plan.Self.ToString();
            endpoints.Web = ListenAt(plan, plan.Self.WebPort);
        });
        builder.Services.AddHealthChecks().AddDoozerNode();
    }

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

    private static ClusterIdentity? Open(IdentitySettings credentials)
    {
        try
        {
            return credentials.Open();
        }
        catch (FormatException exception)
        {
            throw new OrleansConfigurationException($"UseEmbeddedDoozer: {exception.Message}.", exception);
        }
    }

    private static string ListenAt(SiloPlan plan, int port) => new IPEndPoint(plan.Listen, port).ToString();

    private static bool Has<TService>(ISiloBuilder builder, string? key = null) =>
        builder.Services.Any(service => service.ServiceType == typeof(TService) && Equals(service.ServiceKey, key));
}
