namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Gives each storage silo a volume and a heap, so that one resource is scarce: size, memory or disk.</summary>
internal sealed class Volumes(DrillCluster cluster, string resource)
{
    /// <summary>Mounts the volumes for the rest of the run, and starts the cluster.</summary>
    public async Task StartAsync(DrillRun run)
    {
        foreach (var node in cluster.Storage)
        {
            await node.RunAsync("mount", ["-t", "tmpfs", "tmpfs", Directory.CreateDirectory(node.Plan.Home).FullName]);

            // The node still runs during the cleanup.
            run.Defer(() => node.RunAsync("umount", ["--lazy", node.Plan.Home]));
            await SetRoomAsync(node, scale: 1);
        }

        await Recover.StartAllAsync(run);
        await RunCliAsync("status", "--wait");
    }

    /// <summary>Doubles the scarce resource with the rolling restart of the runbooks.</summary>
    public async Task EnlargeAsync()
    {
        foreach (var node in cluster.Storage)
        {
            await RunCliAsync("status", "--wait");
            await node.StopAsync();
            await SetRoomAsync(node, scale: 2);
            await node.StartAsync();
        }

        await RunCliAsync("status", "--wait");
    }

    /// <summary>Fills the followers' volumes until no snapshot fits, as another program would. Returns its files.</summary>
    public async Task<List<string>> CrowdFollowersAsync()
    {
        var status = await cluster.ReadStatusAsync();
        var leader = status.Nodes.Single(node => node.Id == status.Leader).Address;
        List<string> files = [];
        foreach (var node in cluster.Storage.Where(node => node.Plan.Address != leader))
        {
            // The journal has an unknown number of free pages, so the free space shrinks in steps, down to its reserve.
            for (var freeMiB = 11; freeMiB > 4 && !await NeedsSpaceAsync(node); freeMiB--)
            {
                var bytes = Math.Max(1, new DriveInfo(node.Plan.Home).AvailableFreeSpace - (freeMiB << 20));
                files.Add(Path.Combine(node.Plan.Home, $"other{freeMiB}"));
                await node.RunAsync("fallocate", ["-l", $"{bytes}", files[^1]]);

                // A node measures its disk after each commit.
                await RunCliAsync("nop");
            }
        }

        return files;
    }

    /// <summary>Runs the CLI with the time that a full store needs.</summary>
    public Task<string> RunCliAsync(params string[] arguments) => cluster.RunCliAsync(arguments, seconds: 120);

    private async Task<bool> NeedsSpaceAsync(Member node) => (await RunCliAsync("status", "--wait")).Split('\n').Any(line =>
        line.StartsWith($"{node.Address} ", StringComparison.Ordinal)
        && line.Contains("No snapshot fits", StringComparison.Ordinal));

    private async Task SetRoomAsync(Member node, int scale)
    {
        var (sizeMiB, heapMiB, diskMiB) = resource switch
        {
            "size" => (4 * scale, 512, 1024),
            "memory" => (1024, 160 * scale, 1024),
            _ => (1024, 512, 64 * scale),
        };
        node.Plan = node.Plan with { MaxStoreBytes = sizeMiB << 20 };
        node.LimitHeap(heapMiB);
        await node.RunAsync("mount", ["-o", $"remount,size={diskMiB}m", node.Plan.Home]);
    }
}
