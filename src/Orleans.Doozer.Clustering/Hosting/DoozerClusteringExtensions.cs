using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Hosting;
using Orleans.Doozer.Security;

namespace Orleans.Hosting;

/// <summary>
/// Adds Orleans clustering without an external database: the silos replicate the membership table in a register.
/// </summary>
public static class DoozerClusteringExtensions
{
    /// <summary>Adds clustering through the membership register. Use the same <paramref name="silos"/> on every silo.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="listen">The register's listen address, such as <c>10.0.0.2:23046</c>. It needs a port of its own.</param>
    /// <param name="silos">The register addresses of all silos except routing silos, optionally including this one.</param>
    /// <param name="directory">The directory for the silo's identity and votes. Null uses the data of <c>AddDoozer()</c> or,
    /// without that, memory: the silo then restarts as a new member, and the table is lost when all silos stop.</param>
    /// <param name="secret">The shared secret that authenticates and encrypts all connections, or null for none. With null, a
    /// silo that calls <c>AddDoozer()</c> and has <c>DOOZER_SECRET</c> does not start.</param>
    public static ISiloBuilder UseDoozerClustering(
        this ISiloBuilder builder, string listen, IEnumerable<string> silos, string? directory = "doozer-register",
        string? secret = null)
    {
        var section = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["UseDoozerClustering:Listen"] = listen,
            ["UseDoozerClustering:Attach"] = string.Join(',', silos),
            [directory is null ? "UseDoozerClustering:InMemory" : "UseDoozerClustering:Data"] = directory ?? "true",
            ["UseDoozerClustering:Secret"] = secret,
        }).Build().GetSection("UseDoozerClustering");
        new DoozerClusteringProviderBuilder().Configure(builder, null, section);
        return builder;
    }

    /// <summary>Adds clustering through a register node that starts and stops with the silo.</summary>
    public static ISiloBuilder UseDoozerClustering(this ISiloBuilder builder, Action<DoozerClusteringOptions> configure)
    {
        builder.Services.Configure(configure);
        builder.Services.AddOptions<DoozerClusteringOptions>().PostConfigure<IServiceProvider>(RestrictRoutingSilo);
        builder.Services.AddSingleton<IConfigurationValidator, DoozerClusteringValidator>();
        builder.Services.AddSingleton(services => new RegisterNode(
            services.GetRequiredService<IOptions<DoozerClusteringOptions>>().Value,
            services.GetRequiredService<ILogger<RegisterNode>>()));
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, RegisterLifecycle>();
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, AcceptorReconciler>();
        ClusteringSettings.AddTo(builder.Services, services =>
        {
            var options = services.GetRequiredService<IOptions<DoozerClusteringOptions>>().Value;
            return (options.Self, options.ClusterName);
        });
        builder.Services.AddOptions<DoozerClusteringOptions>()
            .PostConfigure<HostSettings, IServiceProviderIsService>(CheckCredentials);
        return builder.AddTable(services => services.GetRequiredService<IOptions<DoozerClusteringOptions>>().Value.Table);
    }

    /// <summary>
    /// Adds clustering through a register node that the caller starts and stops. The node outlives restarts of the silo, so an
    /// unresponsive silo is declared dead quickly.
    /// </summary>
    internal static ISiloBuilder UseDoozerClustering(
        this ISiloBuilder builder, RegisterNode register, DoozerTableOptions? table = null)
    {
        // The container does not dispose a service that is registered as an instance.
        builder.Services.AddSingleton(register);
        ClusteringSettings.AddTo(builder.Services, _ => (register.Self, register.ClusterName));
        builder.Services.Configure<ConnectionOptions>(connection => connection.OpenConnectionTimeout = TimeSpan.FromSeconds(1));
        builder.Services.Configure<ClusterMembershipOptions>(ConfigureFastFailureDetection);

        // By default each silo publishes its load every second, for the placement of application grains. There are none here.
        builder.Services.Configure<DeploymentLoadPublisherOptions>(
            load => load.DeploymentLoadPublisherRefreshTime = TimeSpan.FromSeconds(30));
        return builder.AddTable(_ => table ?? new DoozerTableOptions());
    }

    // Adopting the environment's secret would split a cluster during its upgrade.
    private static void CheckCredentials(DoozerClusteringOptions options, HostSettings host, IServiceProviderIsService silo)
    {
        options.CredentialsRemedy ??= "give every silo the same Secret in its configuration section, or the same 'secret:' in "
            + "UseDoozerClustering, which, unlike UseEmbeddedDoozer, does not read DOOZER_SECRET";
        var environment = options.EnvironmentCredentials;
        if (options.Identity is not null || (environment.Secret ?? environment.SecretFile ?? environment.Certificate) is null)
        {
            return;
        }

        // A certificate without a CA admits every client anyway, and a silo without a store may be another cluster's client.
        var restrictsClients = (environment.Secret ?? environment.SecretFile ?? environment.Authority) is not null;
        if (restrictsClients && silo.IsService(typeof(INodeRecords)) && !options.AcceptsInsecure)
        {
            throw new OrleansConfigurationException(
                "UseDoozerClustering: the silo cannot start, because its store would admit clients without authentication, "
                + $"although DOOZER_SECRET or other credentials are set. During a full stop, {options.CredentialsRemedy}. If "
                + "they belong to another cluster, move them to DoozerClientOptions.Identity. If all clients that can reach "
                + "Orleans' ports are trusted, set DoozerEndpointOptions.Insecure.");
        }

        host.Warn(nameof(options.Identity), "The environment has Doozer credentials, but they do not protect Orleans' ports "
            + $"or the membership register. During a full stop, {options.CredentialsRemedy}.");
    }

    private static void RestrictRoutingSilo(DoozerClusteringOptions options, IServiceProvider silo)
    {
        if (!SiloRoles.IsRouting(silo))
        {
            return;
        }

        options.IsRouting = true;
        var own = options.AdvertisedAddress ?? options.ListenEndpoint?.ToString();
        if (options.Discover is null && options.Attach.All(address => address == own))
        {
            throw new OrleansConfigurationException("UseDoozerClustering: this silo calls AddDoozerClient() without "
                + "AddDoozer(), so it cannot create a cluster. List the storage silos, or call AddDoozer().");
        }
    }

    private static ISiloBuilder AddTable(this ISiloBuilder builder, Func<IServiceProvider, DoozerTableOptions> table)
    {
        builder.Services.AddOptions<SiloConnectionOptions>().Configure<RegisterNode>((connections, register) =>
        {
            if (register.Identity is { } identity)
            {
                Encrypt(connections, identity);
            }
        });

        builder.Services.AddSingleton<ISiloList>(services => services.GetRequiredService<RegisterNode>());
        builder.Services.AddSingleton<IMembershipRegister, MembershipRegister>();
        DoozerClock.AddTo(builder.Services);
        SiloGeneration.Register(builder.Services);
        ExceptionSerialization.AddTo(builder.Services);
        builder.Services.RemoveAll<IMembershipTable>();
        builder.Services.AddSingleton<IMembershipTable>(services =>
        {
            var silo = services.GetRequiredService<Orleans.Runtime.ILocalSiloDetails>();
            var register = services.GetRequiredService<RegisterNode>();
            register.Handler.OrleansClusterId = silo.ClusterId;
            return new DoozerMembershipTable(
                register, new SiloIdentity(silo.Name, silo.SiloAddress), table(services),
                services.GetRequiredService<ILogger<DoozerMembershipTable>>(), DoozerClock.Of(services),
                leaving: services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default)
            {
                // The service depends on this table, so it is resolved on use.
                RefreshMembership = token => services.GetRequiredService<IClusterMembershipService>().Refresh(default, token).AsTask(),
            };
        });
        return builder;
    }

    private static void Encrypt(SiloConnectionOptions connections, ClusterIdentity identity)
    {
        var tls = OrleansTls.For(identity);
        connections.ConfigureSiloInboundConnection(connection => Accept(connection));
        connections.ConfigureSiloOutboundConnection(connection =>
        {
            connection.UseClientTls(tls);
            OrleansTls.AbortWhenUntrusted(identity, connection);
        });
        connections.ConfigureGatewayInboundConnection(connection => Accept(connection));

        void Accept(IConnectionBuilder connection)
        {
            connection.UseServerTls(tls);
            OrleansTls.AbortWhenUntrusted(identity, connection);
        }
    }

    // A silo is declared dead about 3 s after kill -9, and within 10 s of becoming unresponsive. An application's own silos keep
    // the Orleans defaults, because a busy process that is declared dead loses its grains.
    private static void ConfigureFastFailureDetection(ClusterMembershipOptions membership)
    {
        membership.ProbeTimeout = TimeSpan.FromSeconds(1);
        membership.MinProbeTimeout = TimeSpan.FromSeconds(1);
        membership.MaxProbeTimeout = TimeSpan.FromSeconds(2);
        membership.NumMissedProbesLimit = 2;
        membership.DeathVoteExpirationTimeout = TimeSpan.FromSeconds(30);
    }
}
