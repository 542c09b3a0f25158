using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Concurrency;
using Orleans.Doozer.ApplicationLoad;
using Orleans.Doozer.Benchmarks.Placement;
using Orleans.Placement;

namespace Orleans.Doozer.Benchmarks.Application;

/// <summary>A storage or routing silo in which each instance of the application's workload is a grain.</summary>
internal static class ApplicationSilo
{
    /// <summary>Prints "ready", then answers each line with the results of a pass. A routing silo has no data.</summary>
    public static async Task RunAsync(int port, int[] storagePorts, string? data, CancellationToken cancellationToken)
    {
        using var changes = new SemaphoreSlim(0);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
        {
            silo.ConfigureEndpoints(IPAddress.Loopback, port + EmbeddedSilo.SiloPortOffset, gatewayPort: 0)
                .UseDoozerClustering($"127.0.0.1:{port}", [.. storagePorts.Select(each => $"127.0.0.1:{each}")], directory: null);
            if (data is not null)
            {
                silo.AddDoozer(store => (store.DataDirectory, store.IsTemporary) = (data, true));
            }
        });
        builder.Services.AddSingleton(changes).AddDoozerClient();
        using var host = builder.Build();
        await host.StartAsync(cancellationToken);
        Console.WriteLine("ready");

        var grains = host.Services.GetRequiredService<IGrainFactory>();
        var workload = new ApplicationWorkload(number => grains.GetGrain<IInstanceGrain>(number), changes);
        while (await ReadLineAsync() is not null)
        {
            Console.WriteLine(JsonSerializer.Serialize(await workload.RunAsync()));
        }
    }

    // The console has only blocking reads, which would take a pool thread from the silo.
    private static Task<string?> ReadLineAsync() =>
        Task.Factory.StartNew(Console.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}

internal interface IInstanceGrain : ISemaphoreInstance, IGrainWithIntegerKey;

[Reentrant, PreferLocalPlacement]
internal sealed class InstanceGrain(IDoozer doozer, SemaphoreSlim changes) : DoozerInstance(doozer, changes), IInstanceGrain;
