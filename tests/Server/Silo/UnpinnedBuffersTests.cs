using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Runtime;

namespace Doozer.Silo.Tests;

public sealed class UnpinnedBuffersTests
{
    [Fact]
    public async Task AddTo_SiloConnection_ReplacesThePoolAtBothEnds()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.UseLocalhostClustering().ConfigureServices(UnpinnedBuffers.AddTo));
        using var host = builder.Build();
        var listeners = host.Services.GetKeyedServices<IConnectionListenerFactory>(KeyedService.AnyKey).First();
        var connector = host.Services.GetKeyedServices<IConnectionFactory>(KeyedService.AnyKey).Single();

        await using var listener = await listeners.BindAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await using var outbound = await connector.ConnectAsync(listener.EndPoint);
        await using var inbound = await listener.AcceptAsync();

        Assert.IsType<UnpinnedBuffers>(outbound.Features.Get<IMemoryPoolFeature>()?.MemoryPool);
        Assert.IsType<UnpinnedBuffers>(inbound?.Features.Get<IMemoryPoolFeature>()?.MemoryPool);
    }
}
