using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests the calls that are still sent to a node after it has left.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DepartedNodeTests
{
    [Fact]
    public async Task Call_NodeHasLeft_FailsWithoutAnErrorInOrleansLog()
    {
        using var log = new LogLines();
        await using var cluster = await TestCluster.StartAsync(1, options => options.ConfigureSilo = silo =>
            silo.Services.AddLogging(logging => logging.AddProvider(log).AddFilter<LogLines>(null, LogLevel.Error)));
        var routing = await cluster.AddRoutingSiloAsync();
        await routing.ServiceProvider.GetRequiredService<IDoozer>().NopAsync();
        var departed = NodeId.FromRandom(new byte[10]).Value;

        foreach (var grains in new[] { cluster.GetService<IGrainFactory>(0), routing.ServiceProvider.GetRequiredService<IGrainFactory>() })
        {
            var relay = grains.GetGrain<IStoreGrain>(RelayKeys.Create("default", departed));
            var watch = grains.GetGrain<IWatchGrain>(NodeGrainKeys.Create("default", departed));
            await Assert.ThrowsAsync<DoozerUnavailableException>(relay.Route);
            await Assert.ThrowsAsync<DoozerUnavailableException>(() => watch.Wait(new("/a", new(1), TimeSpan.Zero, 1), default));
        }

        Assert.DoesNotContain(log.All, line => line.Contains(departed, StringComparison.Ordinal));

        // A key that no node could ever serve is still an error.
        var invalid = cluster.GetService<IGrainFactory>(0).GetGrain<IDirectoryGrain>("shop");
        await Assert.ThrowsAsync<DoozerException>(() => invalid.Walk(default, null));
        Assert.Contains(log.All, line => line.StartsWith("Failed to address message", StringComparison.Ordinal));
    }
}
