using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Node;

namespace Doozer.Silo.Tests;

/// <summary>Tests a running embedded silo whose cluster is replaced.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class EmbeddedIdentityTests
{
    [Fact]
    public async Task Silo_MeetsItsRecoveredCluster_StopsTheApplication()
    {
        var ports = TestPorts.Take(4);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo
            .ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseDoozerClustering($"127.0.0.1:{ports[2]}", [], directory: null)
            .AddDoozer(store => store.InMemory = true)
            .AddDoozerEndpoints(_ => { }));
        using var host = builder.Build();
        await host.StartAsync();
        var old = host.Services.GetRequiredService<RegisterNode>();
        var otherId = NodeId.Parse("OTHER");
        var options = new RegisterNodeOptions { Self = otherId, ListenEndpoint = new(IPAddress.Loopback, ports[3]) };
        options.Attach.Add(old.Address);
        await using (var member = new RegisterNode(options))
        {
            await member.StartAsync();
            await old.AddAcceptorAsync(otherId, member.Address);
        }

        await using var recovered = new RegisterNode(new()
        {
            Self = NodeId.Parse("RECOVERED"),
            ClusterId = ClusterIncarnation.Parse(old.ClusterId).Recover(7).Text,
            ListenEndpoint = options.ListenEndpoint,
        });
        await recovered.StartAsync();

        var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        await Wait.UntilAsync(() => Task.FromResult(stopping.IsCancellationRequested), "the application stops");
        Assert.StartsWith(
            "This node is fenced", host.Services.GetRequiredService<NodeFault>().Reason!.Message, StringComparison.Ordinal);
        await host.StopAsync(new CancellationToken(canceled: true));
    }
}
