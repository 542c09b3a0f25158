using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Placement;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Application;

/// <summary>Runs the application's workload on a new three-node cluster of one system.</summary>
internal sealed class ApplicationRound(string? doozerd, Samples samples, CancellationToken cancellationToken)
{
    private const int StorageSilos = 3;
    private const int WarmUpPasses = 2;

    // These variables restore .NET's defaults, which this program's own settings change. The number is hexadecimal.
    private static readonly LoadProgram Silo = LoadProgram.Self with
    {
        Variables = new Dictionary<string, string>
        {
            ["DOTNET_TieredPGO"] = "1",
            ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0x46",
        },
    };

    public static string[] Systems { get; } = ["orleans", "tcp", EtcdSystem.SystemName, "storage", "routing"];

    public Task MeasureAsync(string system) => system switch
    {
        EtcdSystem.SystemName => MeasureEtcdAsync(),
        "storage" => MeasureGrainsAsync(system, StorageSilos),
        "routing" => MeasureGrainsAsync(system, StorageSilos + 1),
        _ => MeasureDoozerdAsync(system),
    };

    private async Task MeasureEtcdAsync()
    {
        var load = await PeerLoad.BuildAsync(cancellationToken);
        var etcd = new EtcdSystem(new(load, Path.GetTempPath(), new Dictionary<string, string>(), Network.Loopback));
        await using var cluster = await etcd.StartAsync(cancellationToken);
        await MeasureClientsAsync(etcd.Name, cluster.Addresses);
    }

    private async Task MeasureDoozerdAsync(string transport)
    {
        var settings = new ClusterSettings(DoozerdProgram.Find(doozerd), Path.GetTempPath());
        await using var cluster = await MeasuredCluster.StartAsync(settings, cancellationToken);
        await MeasureClientsAsync(transport, cluster.Endpoints.Select(endpoint => $"{endpoint}"));
    }

    private async Task MeasureClientsAsync(string client, IEnumerable<string> addresses)
    {
        var program = Path.Combine(Repository.Root, "tests/Support/ApplicationLoad/bin/Release/net11.0/Orleans.Doozer.ApplicationLoad");
        Record(client, await new LoadProgram(program, client, string.Join(',', addresses)).RunAsync(cancellationToken));
    }

    /// <summary>Runs the workload in the last of the silos.</summary>
    private async Task MeasureGrainsAsync(string role, int count)
    {
        var home = Directory.CreateTempSubdirectory("doozer-application-");
        var ports = TestPorts.Take(count, EmbeddedSilo.SiloPortOffset);
        var starting = ports.Select((port, index) =>
        {
            var silo = Silo.With(["application-silo", "--port", port, "--storage", .. ports[..StorageSilos]]);
            var data = Path.Combine(home.FullName, $"{port}");
            return (index < StorageSilos ? silo.With("--data", data) : silo).StartAsync(cancellationToken);
        }).ToList();
        try
        {
            var silo = (await Task.WhenAll(starting))[^1];
            Record($"{role}, cold", await silo.AskAsync("run", cancellationToken));
            for (var pass = 0; pass < WarmUpPasses; pass++)
            {
                await silo.AskAsync("run", cancellationToken);
            }

            Record($"{role}, warm", await silo.AskAsync("run", cancellationToken));
        }
        finally
        {
            foreach (var started in starting.Where(silo => silo.IsCompletedSuccessfully))
            {
                await (await started).DisposeAsync();
            }

            home.Delete(recursive: true);
        }
    }

    private void Record(string column, string results) => samples.AddJson(column, results, Console.Error);
}
