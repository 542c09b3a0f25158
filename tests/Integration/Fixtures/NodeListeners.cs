using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Serves the client port of each node of an in-process cluster, as <c>doozerd -l</c> does.</summary>
internal sealed class NodeListeners : IAsyncDisposable
{
    private readonly List<WebApplication> _listeners = [];

    public static async Task<NodeListeners> StartAsync(
        DoozerTestCluster cluster, int[] ports, Action<DoozerGatewayOptions>? configure = null)
    {
        var started = new NodeListeners();
        foreach (var node in cluster.Nodes)
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.Services.AddSingleton(node.Services.GetRequiredService<IStoreNodes>()).AddDoozerGateway(configure);
            builder.WebHost.UseKestrel(
                kestrel => kestrel.Listen(IPAddress.Loopback, ports[node.Index], listen => listen.UseDoozerGateway()));
            started._listeners.Add(builder.Build());
            await started._listeners[^1].StartAsync();
        }

        return started;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var listener in _listeners)
        {
            await listener.DisposeAsync();
        }
    }
}
