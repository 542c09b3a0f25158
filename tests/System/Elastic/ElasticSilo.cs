using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.SystemTests.Elastic;

/// <summary>An application's silo with the port offsets of doozerd. Without a data directory, it is a routing silo.</summary>
internal sealed record ElasticSilo(int Port, int[] Seeds, string? Data)
{
    public const string Command = "elastic-silo";

    public string? Zone { get; init; }

    /// <summary>Gets the URI of the cluster that stores the membership table, or null for the membership register.</summary>
    public string? Table { get; init; }

    public string[] OtherStores { get; init; } = ["prices"];

    public static async Task<int> RunAsync(string settings)
    {
        var silo = JsonSerializer.Deserialize<ElasticSilo>(settings)!;
        using var host = silo.Build(builder => builder.ConfigureLogging(logging => logging
            .AddDrillConsole()
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
            .SetMinimumLevel(LogLevel.Warning).AddFilter("Orleans.Doozer", LogLevel.Information)));
        await host.StartAsync();
        await Console.Error.WriteLineAsync($"The silo serves on {silo.Port}");
        await host.WaitForShutdownAsync();
        return 0;
    }

    public IHost Build(Action<ISiloBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddDoozerClient();
        builder.UseOrleans(silo =>
        {
            silo.ConfigureEndpoints(IPAddress.Loopback, Port + 10_000, Port + 20_000);
            if (Table is null)
            {
                silo.UseDoozerClustering(RegisterOf(Port), Seeds.Select(RegisterOf), directory: null);
            }
            else
            {
                silo.UseDoozerMembership(Table);
            }

            silo.Configure<ClusterOptions>(ids => (ids.ClusterId, ids.ServiceId) = ("local", "elastic"))
                .Configure<ConnectionOptions>(connections => connections.OpenConnectionTimeout = TimeSpan.FromSeconds(15));
            if (Data is not null)
            {
                silo.AddDoozer(ConfigureStore).AddDoozerEndpoints(endpoints => endpoints.Listen = $"127.0.0.1:{Port}");
            }

            configure(silo);
        });
        return builder.Build();
    }

    private static string RegisterOf(int port) => $"127.0.0.1:{port + 15_000}";

    private void ConfigureStore(DoozerOptions store)
    {
        store.DataDirectory = Data;
        store.Zone = Zone;
        store.VoterTimeout = TimeSpan.FromSeconds(8);
        store.Times = ConsensusTimes.ForElectionTimeout(1_000);
        Array.ForEach(OtherStores, store.Stores.Add);
    }
}
