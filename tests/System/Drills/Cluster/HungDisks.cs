namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Lets the disks of nodes hang, through the preloaded library <c>hung-disk.c</c>.</summary>
internal static class HungDisks
{
    /// <summary>Compiles the library, and starts the cluster with it.</summary>
    public static async Task StartAsync(DrillRun run)
    {
        var library = Path.Combine(run.Cluster.Root, "hung-disk.so");
        var source = Path.Combine(Programs.Root, "tests", "System", "hung-disk.c");
        await run.Cluster.Storage[0].RunAsync("cc", ["-shared", "-fPIC", "-O1", "-o", library, source]);
        foreach (var node in run.Cluster.Storage)
        {
            node.Variables["LD_PRELOAD"] = library;
            node.Variables["HUNG_DISK_FILE"] = MarkerOf(node);
        }

        await Recover.StartAllAsync(run);
    }

    /// <summary>Returns the file while whose existence the node's writes block.</summary>
    public static string MarkerOf(Member node) => $"{node.Plan.Home}.hung";
}
