using System.CommandLine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Runtime;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests;

/// <summary>Measures the memory and disk of one silo whose grain states are rewritten constantly.</summary>
internal static class Footprint
{
    private const int Grains = 5000;
    private const int Rounds = 30;
    private const double MiB = 1 << 20;

    public static Command CreateCommand()
    {
        var history = new Option<int>("--history") { Description = "Revisions.", DefaultValueFactory = _ => 100_000 };
        var binary = new Option<bool>("--binary") { Description = "Use Orleans' binary serializer instead of JSON." };
        var command = new Command("footprint", "The heap and disk that rewritten grain state takes.") { history, binary };
        command.SetAction((parsed, stop) => RunAsync(parsed.GetValue(history), parsed.GetValue(binary), stop));
        return command;
    }

    private static async Task RunAsync(int history, bool isBinary, CancellationToken stop)
    {
        using var directory = new ScratchDirectory();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["Orleans:Doozer:Address"] = $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";
        builder.Configuration["Orleans:Doozer:DataDirectory"] = directory.Path;
        builder.Configuration["Orleans:Doozer:Temporary"] = "true";
        builder.UseOrleans(silo => silo.UseEmbeddedDoozer().Configure<DoozerOptions>(store => store.History = history));
        if (isBinary)
        {
            builder.Services.AddSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>();
        }

        using var host = builder.Build();
        await host.StartAsync(stop);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        await RewriteAsync(host.Services.GetRequiredKeyedService<IGrainStorage>("Default"), stop);
        var heap = (GC.GetTotalMemory(forceFullCollection: true) - before) / MiB;
        var size = host.Services.GetRequiredService<IStoreNodes>().Get("default").Current.SizeBytes / MiB;
        var disk = new DirectoryInfo(directory.Path).EnumerateFiles().Sum(file => file.Length) / MiB;
        await host.StopAsync(stop);
        Console.WriteLine($"store {size:0.0} MiB, added heap {heap:0} MiB, disk {disk:0} MiB");
    }

    private static async Task RewriteAsync(IGrainStorage storage, CancellationToken stop)
    {
        var cart = Enumerable.Range(0, 24).Select(line => new CartLine($"SKU-{line:000000}", line, 19.99m)).ToList();
        var states = Enumerable.Range(0, Grains).Select(_ => new GrainState<List<CartLine>>(cart)).ToList();
        var writers = new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = stop };
        for (var round = 0; round < Rounds; round++)
        {
            await Parallel.ForAsync(0, Grains, writers, async (grain, _) =>
                await storage.WriteStateAsync("state", GrainId.Create("cart", $"{grain}"), states[grain]));
        }
    }
}

[GenerateSerializer, Alias("CartLine")]
internal sealed record CartLine(string Product, int Quantity, decimal Price);
