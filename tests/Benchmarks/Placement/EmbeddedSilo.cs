using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Benchmarks.Placement;

/// <summary>A silo with many stores. doozerd has only one store, so the benchmark embeds them as an application would.</summary>
internal static class EmbeddedSilo
{
    public const int SiloPortOffset = 10_000;
    public const int GatewayPortOffset = 20_000;

    public static IEnumerable<string> StoreNames(int count) =>
        Enumerable.Range(0, count).Select(number => number == 0 ? "default" : $"store-{number}");

    /// <summary>Prints "ready", then answers each line with its numbers of replicas, votes and leaders.</summary>
    public static async Task RunAsync(
        int port, int firstPort, int stores, bool isConcentrated, string data, CancellationToken cancellationToken)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo
            .ConfigureEndpoints(IPAddress.Loopback, port + SiloPortOffset, port + GatewayPortOffset)
            .UseDoozerClustering(listen: $"127.0.0.1:{port}", [$"127.0.0.1:{firstPort}"], directory: null)
            .AddDoozer(options =>
            {
                options.DataDirectory = data;
                options.IsTemporary = true;
                StoreNames(stores).Except(options.Stores).ToList().ForEach(options.Stores.Add);
            }));
        if (isConcentrated)
        {
            builder.UseOrleans(silo => silo.UseDoozerPlacementPolicy<ConcentratedPolicy>());
        }

        using var host = builder.Build();
        await host.StartAsync(cancellationToken);
        Console.WriteLine("ready");
        var inspectors = StoreNames(stores).Select(host.Services.GetRequiredService<IStoreInspectors>().Inspect).ToList();
        while (await Console.In.ReadLineAsync(cancellationToken) is not null)
        {
            var statuses = await Task.WhenAll(inspectors.Select(store => store.GetStatusAsync(store.Self, cancellationToken)));
            Console.WriteLine(string.Join(
                ' ',
                statuses.Count(status => status.HasJoined),
                statuses.Count(status => status.IsVoter),
                statuses.Count(status => status.Leader == status.Node)));
        }
    }
}
