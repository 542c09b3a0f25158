namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Kills all nodes of a version with journal format 3 under load and restarts them as this version. Every acknowledged write must
/// be on every node with its revision, also after new writes and a second crash.
/// </summary>
internal static class Migration
{
    // With this history a node saves a snapshot about every 1,000 revisions.
    private const int WritesBeforeKill = 2_500;
    private const int WritesPerWait = 250;

    /// <summary>Runs the script.</summary>
    /// <param name="old">The doozerd that the nodes run first.</param>
    /// <param name="next">The doozerd that migrates their data.</param>
    /// <param name="stop">Cancels the script.</param>
    public static Task<int> RunAsync(string old, string next, CancellationToken stop) => ScriptRun.RunAsync(
        async run =>
        {
            var addresses = ClusterPlan.OnLoopback(3).Addresses;
            var root = Directory.CreateTempSubdirectory("doozer-migration-").FullName;
            var nodes = new List<DoozerdProcess>();
            run.Print($"logs and data are in {root} until the script succeeds");
            string summary;
            try
            {
                summary = await RunAsync(run, old, next, addresses.Count, Create);
            }
            finally
            {
                await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
            }

            Directory.Delete(root, recursive: true);
            return summary;

            // In the old version the first node bootstraps the cluster and the others attach to it.
            DoozerdProcess Create(int index, string program)
            {
                string[] attach = index == 0 ? [] : ["-a", $"{addresses[0]}"];
                var data = Path.Combine(root, $"n{index}");
                var address = addresses[index];
                string[] arguments = ["-l", $"{address}", "-w", "false", "-d", data, "--history", $"{100 << index}", .. attach];
                nodes.Add(new(address.Host, address.Port, arguments) { Program = program, LogFile = data + ".log" });
                return nodes[^1];
            }
        },
        stop);

    private static async Task<string> RunAsync(
        ScriptRun run, string old, string next, int count, Func<int, string, DoozerdProcess> create)
    {
        var nodes = Enumerable.Range(0, count).Select(index => create(index, old)).ToList();
        foreach (var node in nodes)
        {
            await node.StartAsync();
        }

        await using var load = new ScriptLoad([.. nodes.Select(node => node.Address)]);
        load.Start();
        while (load.AcknowledgedCount < WritesBeforeKill)
        {
            await load.WaitForWritesAsync(WritesPerWait, run.Stop);
        }

        foreach (var version in (string[])["old", "new"])
        {
            await Task.WhenAll(nodes.Select(node => node.KillAsync()));
            run.Print(
                ScriptRun.Text($"killed all nodes of the {version} version after {load.AcknowledgedCount} acknowledged writes"));
            load.BeginEpoch();
            var start = TimeProvider.System.GetTimestamp();
            nodes = [.. Enumerable.Range(0, count).Select(index => create(index, next))];
            await Task.WhenAll(nodes.Select(node => node.StartAsync()));
            await DoozerdCluster.WaitForVotersAsync(nodes);
            run.Print($"all nodes vote after {ScriptRun.Since(start)}");
            await load.WaitForWritesAsync(WritesPerWait, run.Stop);
        }

        return await load.StopAndCheckAsync();
    }
}
