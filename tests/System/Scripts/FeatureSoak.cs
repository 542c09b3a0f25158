namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Uses every client feature under light load, in rounds that each kill, stop or wipe one node. With two programs, the cluster
/// is mixed, and a restarted node returns as the other program. A wiped node returns as the first.
/// </summary>
internal sealed class FeatureSoak(ScriptRun run, DoozerdCluster cluster, string[] programs, int web)
{
    private const int LargeFiles = 24;
    private const int LargeBytes = 1_000_000;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private enum Fault
    {
        Kill,
        Wipe,
        Stop,
    }

    /// <summary>Runs for a duration, but at least until each fault has occurred once.</summary>
    public static Task<int> RunAsync(string[] programs, TimeSpan duration, CancellationToken stop)
    {
        var web = TestPorts.Take();
        var plan = ClusterPlan.OnLoopback(3) with { Program = programs[0], Web = web, Options = ["--timeout", "4"] };
        return ScriptRun.RunAsync(
            run => run.WithClusterAsync(plan, cluster => new FeatureSoak(run, cluster, programs, web).RunAsync(duration)), stop);
    }

    private async Task<string> RunAsync(TimeSpan duration)
    {
        await using var overOrleans = DoozerClient.Connect(cluster.Uri);
        await using var overTcp = DoozerClient.Connect(cluster.Uri, new DoozerClientOptions { SinglePort = true });
        await using var load = new ScriptLoad([.. cluster.Nodes.Select(node => node.Address)]);
        using var board = new StatusPoller(load.Nodes);

        // A wiped node must receive these in a snapshot of many chunks.
        var large = new byte[LargeBytes];
        run.Random.NextBytes(large);
        for (var i = 0; i < LargeFiles; i++)
        {
            await overTcp.SetAsync($"/large/{i}", large, Revision.Clobber, run.Stop);
        }

        load.Start();
        var (start, faults, round) = (TimeProvider.System.GetTimestamp(), Enum.GetValues<Fault>(), 0);
        for (; round < faults.Length || TimeProvider.System.GetElapsedTime(start) < duration; round++)
        {
            load.BeginEpoch();
            await load.WaitForWritesAsync(20, run.Stop);

            // The offset gives each node each fault in turn.
            var (index, fault) = ((round + (round / faults.Length)) % cluster.Nodes.Count, faults[round % faults.Length]);
            await RestartAsync(index, fault);
            await board.WaitUntilAgreedAsync(TimeSpan.FromSeconds(60), run.Stop);
            await RequireLargeFilesAsync(cluster.Nodes[index], large);

            await FeatureTour.UseLibraryAsync(overOrleans, "/tour/orleans", run.Stop);
            await FeatureTour.UseLibraryAsync(overTcp, "/tour/tcp", run.Stop);
            await FeatureTour.UseCliAsync(cluster.Nodes[index].Uri, Path.Combine(cluster.Root, "backup"));
            await FeatureTour.UseHttpAsync(web, run.Stop);
            cluster.Nodes.ForEach(node => NativeCode.RequireComplete(node.Log, []));
            run.Print($"round {round + 1}: {fault} node {index}; RSS {string.Join(' ', cluster.Nodes.Select(RssMib))} MiB");
            await Task.Delay(duration == TimeSpan.Zero ? TimeSpan.Zero : Pause, run.Stop);
        }

        return $"{round} rounds; {await load.StopAndCheckAsync()}";
    }

    private async Task RestartAsync(int index, Fault fault)
    {
        var node = cluster.Nodes[index];
        if (fault != Fault.Stop)
        {
            await node.KillAsync();
        }
        else if (await node.StopAsync() is not 0 and var exitCode)
        {
            throw new ScriptFailure($"node {index} exited with {exitCode} after SIGTERM");
        }

        if (fault == Fault.Wipe)
        {
            cluster.Wipe(index);
        }

        cluster.Upgrade(index, fault != Fault.Wipe && node.Program == programs[0] ? programs[1] : programs[0]);
        await cluster.Nodes[index].StartAsync();
    }

    private async Task RequireLargeFilesAsync(DoozerdProcess node, byte[] value)
    {
        await using var client = DoozerClient.Connect(node.Uri, new DoozerClientOptions { SinglePort = true });
        var intact = await client.WalkAsync("/large/*", cancellationToken: run.Stop)
            .CountAsync(file => file.Value.Span.SequenceEqual(value), run.Stop);
        if (intact != LargeFiles)
        {
            throw new ScriptFailure($"{node.Address} has {intact} of {LargeFiles} large files intact");
        }
    }

    private static long RssMib(DoozerdProcess node)
    {
        node.Process.Refresh();
        return node.Process.WorkingSet64 >> 20;
    }
}
