using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Grains;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

internal static class PushedClient
{
    /// <summary>
    /// Creates a client with the transport of a dedicated connection. A test cluster has no gateway port for one.
    /// </summary>
    public static DoozerClient Connect(DoozerTestCluster cluster, TimeSpan wait)
    {
        var grains = cluster.ClusterClient;
        var options = new DoozerClientOptions { WatchWait = wait };
        TestCluster.UseLongTimeouts(options);
        var transport = new OrleansTransport(() => grains, options, clearsContext: true)
        {
            Pages = new(
                observer => grains.CreateObjectReference<IPageObserver>(observer).GetGrainId(),
                TimeProvider.System,
                NullLogger.Instance),
        };
        return new(_ => transport, options, new ClusterConnection(), TimeProvider.System, null, null);
    }
}
