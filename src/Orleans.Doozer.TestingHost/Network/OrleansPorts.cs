using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Clustering;

namespace Orleans.Doozer.TestingHost;

/// <summary>Lets an application's own Orleans client reach silos whose transport and membership are in memory.</summary>
internal static class OrleansPorts
{
    private static readonly TimeSpan FrameTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Relays a connection to a silo's in-memory gateway, which has the same address.</summary>
    public static async Task ServeGatewayAsync(DoozerTestNode? node, NetworkStream client, CancellationToken closed)
    {
        if (node is null)
        {
            return;
        }

        // The key is internal to Orleans. Its test cluster registers the in-memory transport last.
        var transport = node.Services.GetKeyedServices<IConnectionFactory>(KeyedService.AnyKey).Last();
        await using var gateway = await transport.ConnectAsync(node.Silo.GatewayAddress.Endpoint, closed);
        await LoopbackPort.RelayAsync(client, gateway.Transport, () => Task.CompletedTask, closed);
    }

    /// <summary>Answers a client's queries of the membership register with the running nodes.</summary>
    public static async Task ServeRegisterAsync(DoozerTestCluster cluster, NetworkStream client, CancellationToken closed)
    {
        var json = RegisterQuestions.Default;
        while (await FrameStream.ReadAsync(client, json.RegisterFrame, FrameTimeout, closed) is not null
            && cluster.Nodes is [var first, ..] nodes)
        {
            var rows = nodes.Select(node => new SiloRow(
                node.Silo.SiloAddress.ToParsableString(), (int)SiloStatus.Active, node.Silo.GatewayAddress.Endpoint.Port));
            var answer = new RegisterAnswer(first.Stores.ClusterId, DoozerTestCluster.Name, null, new([.. rows], []));
            await FrameStream.WriteAsync(client, answer, json.RegisterAnswer, closed);
        }
    }
}
