using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Hosting;

/// <summary>Sets the Orleans options that membership through the register needs. Later calls can override each of them.</summary>
internal static class ClusteringSettings
{
    private const string Advice = "To keep your value, configure it after UseDoozerClustering or UseEmbeddedDoozer.";

    public static void AddTo(IServiceCollection services, Func<IServiceProvider, (NodeId Node, string Cluster)> getNames)
    {
        OrleansVersionCheck.AddTo(services);
        HostSettings.For<SiloOptions>(services).Configure<HostSettings, IServiceProvider>(
            (options, host, silo) => options.SiloName = host.ReplaceSiloName(options.SiloName, getNames(silo).Node.Value));
        KubernetesAgentFilter.AddTo(
            services, silo => silo.GetRequiredService<ILocalSiloDetails>().Name == getNames(silo).Node.Value);
        HostSettings.For<ClusterOptions>(services).Configure<HostSettings, IServiceProvider>(
            (options, host, silo) => options.ClusterId = host.Replace(
                nameof(options.ClusterId), options.ClusterId, new ClusterOptions().ClusterId, getNames(silo).Cluster,
                $"{Advice} All silos must then restart together."));
        HostSettings.For<ClusterMembershipOptions>(services).Configure<HostSettings>(ConfigureMembership);
        HostSettings.For<ConnectionOptions>(services).Configure<HostSettings>(
            (options, host) => options.ConnectionRetryDelay = host.Replace(
                nameof(options.ConnectionRetryDelay), options.ConnectionRetryDelay, new ConnectionOptions().ConnectionRetryDelay,
                TimeSpan.FromMilliseconds(250), Advice));
    }

    private static void ConfigureMembership(ClusterMembershipOptions options, HostSettings host)
    {
        // A starting silo uses these heartbeats to distinguish live silos from killed ones. They cost no disk write.
        options.IAmAliveTablePublishTimeout = Replace(
            nameof(options.IAmAliveTablePublishTimeout), each => each.IAmAliveTablePublishTimeout, TimeSpan.FromSeconds(1));
        options.NumMissedTableIAmAliveLimit = Replace(
            nameof(options.NumMissedTableIAmAliveLimit), each => each.NumMissedTableIAmAliveLimit, 5);
        options.TableRefreshTimeout = Replace(
            nameof(options.TableRefreshTimeout), each => each.TableRefreshTimeout, TimeSpan.FromSeconds(5));
        options.MaxJoinAttemptTime = Replace(
            nameof(options.MaxJoinAttemptTime), each => each.MaxJoinAttemptTime, FailureEvidence.MaxJoinTime);

        // Eviction uses the joining silo's clock, so a silo whose clock is minutes behind would be declared dead on arrival. The
        // row of a silo that died while joining is marked dead by the next silo that joins.
        options.EvictWhenMaxJoinAttemptTimeExceeded = false;

        T Replace<T>(string name, Func<ClusterMembershipOptions, T> read, T value) =>
            host.Replace(name, read(options), read(new()), value, Advice);
    }
}
