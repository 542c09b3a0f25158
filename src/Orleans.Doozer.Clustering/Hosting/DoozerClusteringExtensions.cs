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
using Orleans.Doozer.Hosting;
using Orleans.Doozer.Security;

namespace Orleans.Hosting;

/// <summary>Orleans clustering with nothing beside it: the membership table lives in a register that the silos replicate themselves.</summary>
public static class DoozerClusteringExtensions
{
    /// <summary>Clusters this silo with others, without anything beside them. The same call with the same <paramref name="silos"/> serves on each.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="listen">Where its membership register listens, as <c>10.0.0.2:23046</c>. It needs a port of its own.</param>
    /// <param name="silos">Where those of all silos listen; the own address may be among them.</param>
    /// <param name="directory">Where the silo keeps its identity and its votes. Null keeps them with the data of <c>AddDoozer()</c> or, without that, in memory:
    /// then it comes back as a new silo, and when all are stopped the table is gone.</param>
    /// <param name="secret">Keeps strangers out and encrypts what the silos say: the same on all of them and their clients; null for none.</param>
    public static ISiloBuilder UseDoozerClustering(
        this ISiloBuilder builder, string listen, IEnumerable<string> silos, string? directory = "doozer-register", string? secret = null)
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

    /// <summary>Takes part in the membership register with a node that the silo starts and ends.</summary>
    public static ISiloBuilder UseDoozerClustering(this ISiloBuilder builder, Action<DoozerClusteringOptions> configure)
    {
        builder.Services.Configure(configure);
        builder.Services.TryAddSingleton(TimeProvider.System);
        builder.Services.AddSingleton<IConfigurationValidator, DoozerClusteringValidator>();
        builder.Services.AddSingleton(services => new RegisterNode(
            services.GetRequiredService<IOptions<DoozerClusteringOptions>>().Value, services.GetRequiredService<ILogger<RegisterNode>>()));
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, RegisterLifecycle>();
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, AcceptorKeeper>();
        builder.Services.AddOptions<SiloOptions>().Configure<IOptions<DoozerClusteringOptions>>(
            (silo, options) => silo.SiloName = options.Value.Self.Value);
        builder.Services.AddOptions<ClusterOptions>().Configure<IOptions<DoozerClusteringOptions>>(
            (cluster, options) => cluster.ClusterId = options.Value.ClusterName);
        return builder.AddTable(services => services.GetRequiredService<IOptions<DoozerClusteringOptions>>().Value.Table);
    }

    /// <summary>
    /// Uses the membership register of a node that the caller started and ends: it outlives the silo, which may restart beside it. So a silo that falls
    /// silent is declared dead soon.
    /// </summary>
    public static ISiloBuilder UseDoozerClustering(this ISiloBuilder builder, RegisterNode register, DoozerTableOptions? table = null)
    {
        // Given as an instance, which the container does not dispose.
        builder.Services.AddSingleton(register);
        builder.Services.Configure<SiloOptions>(silo => silo.SiloName = register.Self.Value);
        builder.Services.Configure<ClusterOptions>(cluster => cluster.ClusterId = register.ClusterName);
        builder.Services.Configure<ClusterMembershipOptions>(Hurry);

        // Each silo tells all others each second how busy it is, for the placement of an application's grains. There are none here.
        builder.Services.Configure<DeploymentLoadPublisherOptions>(load => load.DeploymentLoadPublisherRefreshTime = TimeSpan.FromSeconds(30));
        return builder.AddTable(_ => table ?? new DoozerTableOptions());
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
        SiloGeneration.Register(builder.Services);
        builder.Services.RemoveAll<IMembershipTable>();
        builder.Services.AddSingleton<IMembershipTable>(services =>
        {
            var silo = services.GetRequiredService<Orleans.Runtime.ILocalSiloDetails>();
            return new DoozerMembershipTable(
                services.GetRequiredService<RegisterNode>(), new SiloIdentity(silo.Name, silo.SiloAddress), table(services),
                services.GetRequiredService<ILogger<DoozerMembershipTable>>(), services.GetService<TimeProvider>(),
                leaving: services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default);
        });
        builder.Services.Configure<ClusterMembershipOptions>(Tune);
        builder.Services.Configure<ConnectionOptions>(connection =>
        {
            connection.OpenConnectionTimeout = TimeSpan.FromSeconds(1);
            connection.ConnectionRetryDelay = TimeSpan.FromMilliseconds(250);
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
            OrleansTls.EndWith(identity, connection);
        });
        connections.ConfigureGatewayInboundConnection(connection => Accept(connection));

        void Accept(IConnectionBuilder connection)
        {
            connection.UseServerTls(tls);
            OrleansTls.EndWith(identity, connection);
        }
    }

    // Dead within about 3 s of kill -9 and within 10 s of silence. An application's own silos are as patient as Orleans: there a busy process that is declared
    // dead takes its grains with it.
    private static void Hurry(ClusterMembershipOptions membership)
    {
        membership.ProbeTimeout = TimeSpan.FromSeconds(1);
        membership.MinProbeTimeout = TimeSpan.FromSeconds(1);
        membership.MaxProbeTimeout = TimeSpan.FromSeconds(2);
        membership.NumMissedProbesLimit = 2;
        membership.DeathVoteExpirationTimeout = TimeSpan.FromSeconds(30);
    }

    private static void Tune(ClusterMembershipOptions membership)
    {
        // By these signs a silo that starts tells those that live from those that were killed; they cost no write.
        membership.IAmAliveTablePublishTimeout = TimeSpan.FromSeconds(1);
        membership.NumMissedTableIAmAliveLimit = 5;
        membership.TableRefreshTimeout = TimeSpan.FromSeconds(5);
        membership.MaxJoinAttemptTime = TimeSpan.FromMinutes(2);

        // It goes by the joining silo's clock: one that is minutes behind would be declared dead as soon as it comes. What is left of
        // a silo that died while it joined is buried by the next one that does.
        membership.EvictWhenMaxJoinAttemptTimeExceeded = false;
    }
}
