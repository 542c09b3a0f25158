namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>A separate doozerd, which stands for another membership provider.</summary>
internal static class ExternalTable
{
    /// <summary>Starts the node, and directs the silos of a drill to it.</summary>
    public static async Task<DrillCluster> StartAsync(DrillRun run)
    {
        var table = run.Own(new DrillCluster(new() { Nodes = 1, Doozerd = run.Cluster.Setup.Doozerd }, Hosts.Doozerd));
        await table.StartAsync();
        run.Cluster.Silos.ForEach(silo => silo.Plan = silo.Plan with { Table = table.Uri });
        return table;
    }
}
