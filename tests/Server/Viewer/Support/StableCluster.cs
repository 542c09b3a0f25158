using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Viewer.Tests.Support;

/// <summary>Starts clusters in which a busy machine causes no election and no request timeout.</summary>
internal static class StableCluster
{
    public static Task<DoozerTestCluster> StartAsync(
        int nodes, Action<int, DoozerOptions>? configure = null, TimeProvider? time = null, bool onDisk = false) =>
        DoozerTestCluster.StartAsync(nodes, options =>
        {
            options.OnDisk = onDisk;
            options.StartTimeout = TestTimes.Hang;
            options.ConfigureSilo = silo => silo.Services.AddKeyedSingleton(DoozerClock.ServiceKey, time ?? TimeProvider.System);
            options.ConfigureNode = (index, node) =>
            {
                node.Times = TestTimes.LongElections;
                node.RequestTimeout = TestTimes.Hang;
                configure?.Invoke(index, node);
            };
        });
}
