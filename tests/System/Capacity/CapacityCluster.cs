using System.Text.Json;
using Doozer.Cli.Cluster;
using Orleans.Doozer.SystemTests.Scripts;

namespace Orleans.Doozer.SystemTests.Capacity;

/// <summary>Three embedded silos with a volume each, in which one resource is scarce: size, memory or disk.</summary>
internal sealed class CapacityCluster(string resource, string[] stores) : IAsyncDisposable
{
    private readonly int[] _ports = [.. TestPorts.TakeForDoozerd(3)];
    private readonly List<string> _volumes = [];

    public string Root { get; } = Directory.CreateTempSubdirectory("doozer-capacity-").FullName;

    public List<DoozerdProcess> Nodes { get; } = [];

    public string Uri => "doozer:?" + string.Join('&', _ports.Select(port => $"ca=127.0.0.1:{port}"));

    public async Task StartAsync()
    {
        foreach (var port in _ports)
        {
            var volume = Directory.CreateDirectory(Path.Combine(Root, $"{port}")).FullName;
            await RequireAsync("mount", "-t", "tmpfs", "tmpfs", volume);
            _volumes.Add(volume);
            string[] arguments =
            [
                CapacitySilo.Command, $"--Orleans:Doozer:Address=127.0.0.1:{port}", $"--Orleans:Doozer:DataDirectory={volume}/data",
                $"--Orleans:Doozer:Peers={string.Join(',', _ports.Select(peer => $"127.0.0.1:{peer}"))}",
                .. stores.Skip(1).Select((store, index) => $"--Store:Stores:{index}={store}"),
            ];
            Nodes.Add(new("127.0.0.1", port, arguments)
            {
                Program = Path.ChangeExtension(typeof(CapacitySilo).Assembly.Location, null),
                WorkingDirectory = Root,
                LogFile = volume + ".log",
            });
            Nodes[^1].Environment["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0";
            Nodes[^1].Environment["DOTNET_TieredPGO"] = "0";
            await SetRoomAsync(Nodes.Count - 1, scale: 1);
        }

        await Task.WhenAll(Nodes.Select(node => node.StartAsync()));
        await RunCliAsync("status", "--wait");
    }

    /// <summary>Doubles the scarce resource with the rolling restart of the runbooks.</summary>
    public async Task EnlargeAsync()
    {
        for (var node = 0; node < Nodes.Count; node++)
        {
            await RunCliAsync("status", "--wait");
            await Nodes[node].StopAsync();
            await SetRoomAsync(node, scale: 2);
            await Nodes[node].StartAsync();
        }

        await RunCliAsync("status", "--wait");
    }

    /// <summary>Fills the followers' volumes until no snapshot fits, as another program would. Returns its files.</summary>
    public async Task<List<string>> CrowdFollowersAsync()
    {
        var status = await ReadStatusAsync();
        var leader = status.Nodes.Single(node => node.Id == status.Leader).Address;
        List<string> files = [];
        foreach (var (volume, port) in _volumes.Zip(_ports).Where(node => leader != $"127.0.0.1:{node.Second}"))
        {
            // The journal has an unknown number of free pages, so the free space shrinks in steps, down to its reserve.
            for (var freeMiB = 11; freeMiB > 4 && !await NeedsSpaceAsync(port); freeMiB--)
            {
                var bytes = Math.Max(1, new DriveInfo(volume).AvailableFreeSpace - (freeMiB << 20));
                files.Add(Path.Combine(volume, $"other{freeMiB}"));
                await RequireAsync("fallocate", "-l", $"{bytes}", files[^1]);

                // A node measures its disk after each commit.
                await RunCliAsync("nop");
            }
        }

        return files;
    }

    /// <summary>Returns the status of the cluster, which must accept writes.</summary>
    public async Task<StatusDocument> ReadStatusAsync() => JsonSerializer.Deserialize(
        await RunCliAsync("status", "--json", "-t", "20s"), StatusJson.Default.StatusDocument)!;

    public Task<string> RunCliAsync(params string[] arguments) => RequireAsync(Programs.Doozer, ["-a", Uri, .. arguments]);

    public void RequireVoting()
    {
        string[] failures = [nameof(OutOfMemoryException), SmallMachineTests.FullLine];
        foreach (var node in Nodes)
        {
            var failure = Array.Find(failures, text => node.Log.Contains(text, StringComparison.Ordinal));
            if (!node.IsRunning || failure is not null)
            {
                throw new ScriptFailure($"the node at {node.Address} stopped: {failure ?? "it exited"}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
        await Task.WhenAll(_volumes.Select(volume => RequireAsync("umount", volume)));
    }

    private static async Task<string> RequireAsync(string program, params string[] arguments)
    {
        var result = await Programs.RunAsync(program, arguments, seconds: 120);
        return result.ExitCode == 0
            ? result.Output
            : throw new ScriptFailure($"{program} {string.Join(' ', arguments)}: {result.Error}{result.Output}");
    }

    private async Task<bool> NeedsSpaceAsync(int port) => (await RunCliAsync("status", "--wait")).Split('\n').Any(line =>
        line.StartsWith($"127.0.0.1:{port} ", StringComparison.Ordinal)
        && line.Contains("No snapshot fits", StringComparison.Ordinal));

    private async Task SetRoomAsync(int node, int scale)
    {
        var (sizeMiB, heapMiB, diskMiB) = resource switch
        {
            "size" => (4 * scale, 512, 1024),
            "memory" => (1024, 160 * scale, 1024),
            _ => (1024, 512, 64 * scale),
        };
        Nodes[node].Environment["Store__MaxStoreBytes"] = $"{sizeMiB << 20}";
        Nodes[node].Environment["DOTNET_GCHeapHardLimit"] = $"{heapMiB << 20:X}";
        await RequireAsync("mount", "-o", $"remount,size={diskMiB}m", _volumes[node]);
    }
}
