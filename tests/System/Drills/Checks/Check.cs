namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Checks of the cluster that belong to no workload.</summary>
internal static class Check
{
    /// <summary>Checks that there is still one cluster, and that exactly the nodes that were wiped have new IDs.</summary>
    public static Task KeepsIdsAsync(DrillRun run)
    {
        foreach (var (node, before) in run.Cluster.Storage.Zip(run.Round.Before))
        {
            var after = node.Status!;
            var isWiped = node.Wiped > run.Round.Began;
            var hasBootstrapped = isWiped
                && node.LogSince(run.Round.Began).Contains(Target.BootstrapLine, StringComparison.OrdinalIgnoreCase);
            Require.That(
                after.ClusterId == before!.ClusterId && !hasBootstrapped,
                $"there is a second cluster: {node} was in {before.ClusterId}, and is in {after.ClusterId}");
            Require.That(
                isWiped == (after.Node != before.Node),
                $"{node} was {before.Node} and is {after.Node}, although it was {(isWiped ? "wiped" : "not wiped")}");
        }

        return Task.CompletedTask;
    }

    /// <summary>Checks that the nodes' latest reports have one checksum for each slot.</summary>
    public static Task HasEqualChecksumsAsync(DrillRun run)
    {
        var sums = run.Cluster.Storage.SelectMany(node => node.Status!.Checksums).Distinct();
        Require.That(sums.CountBy(sum => sum.Key).All(slot => slot.Value == 1), "the nodes report different checksums");
        return Task.CompletedTask;
    }

    /// <summary>Checks that <c>doozer status</c> lets another voter stop, and reports no difference between the nodes.</summary>
    public static async Task IsHealthyAsync(DrillRun run)
    {
        var status = await run.Cluster.RunCliAsync(["status", "--wait"]);
        Require.That(!status.Contains("differs", StringComparison.Ordinal), status);
    }

    /// <summary>Checks that the median of a measurement is within the budget of the host.</summary>
    public static Step Median(string name, TimeSpan doozerd, TimeSpan silos) => run =>
    {
        var budget = run.Cluster.HasSilos ? silos : doozerd;
        var median = run.MedianOf(name);
        Require.That(median <= budget, $"the {name} has a median of {DrillRun.Format(median)}, over {DrillRun.Format(budget)}");
        return Task.CompletedTask;
    };
}
