using Orleans.Doozer.SystemTests.Network;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Runs three nodes with a small heap under <see cref="Floods"/>, with slow and dead links, hung disks, pauses, kills and
/// replaced nodes. No node may exit or run out of memory, all must converge after each round, and the history must be
/// linearizable.
/// </summary>
internal sealed class Pressure(ScriptRun run, DoozerdCluster cluster, NetworkLab lab, HungDisks disks)
{
    /// <summary>The smallest heap that docs/limits.md recommends.</summary>
    public const int RecommendedHeapMiB = 128;

    private const int Nodes = 3;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestFault = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan AgreedLimit = TimeSpan.FromSeconds(120);

    // The files of this load stay in the store, so it is slow enough for a long run.
    private static readonly TimeSpan KeptWritePause = TimeSpan.FromMilliseconds(500);
    private readonly List<TimeSpan> _convergence = [];
    private readonly SortedDictionary<Fault, int> _faults = [];
    private long _operations;

    private enum Fault
    {
        SlowLink,
        DeadLink,
        HungDisk,
        Pause,
        Kill,
        Replace,
    }

    public static async Task<int> RunAsync(string doozerd, TimeSpan duration, int heapMiB, int? seed, CancellationToken stop)
    {
        NetworkLab? made = null;
        try
        {
            using var lab = made = new NetworkLab(Nodes);
            using var disks = new HungDisks();
            var heapLimit = $"DOTNET_GCHeapHardLimit={(long)heapMiB << 20:X}";
            var plan = new ClusterPlan(lab.Addresses)
            {
                Program = doozerd,
                Wrapper = node => [.. lab.Wrapper(node), "env", heapLimit, .. disks.VariablesOf(node)],
            };
            return await ScriptRun.RunAsync(
                seed,
                async run =>
                {
                    await disks.CompileAsync();
                    return await run.WithClusterAsync(plan, cluster => new Pressure(run, cluster, lab, disks).RunAsync(duration));
                },
                stop);
        }
        catch (NoNetworkException exception) when (made is null)
        {
            ScriptRun.Output.WriteLine(exception.Message);
            return 1;
        }
    }

    private async Task<string> RunAsync(TimeSpan duration)
    {
        await using var floods = new Floods(lab.Addresses);
        await using var kept = new CrashLoad(lab.Addresses, KeptWritePause, RequestTimeout);
        floods.Start();
        kept.Start(writersPerNode: 1);
        var start = TimeProvider.System.GetTimestamp();
        var longestFault = duration / 2 < LongestFault ? duration / 2 : LongestFault;
        while (TimeProvider.System.GetElapsedTime(start) < duration)
        {
            run.Print($"{await RunRoundAsync(longestFault)}; {floods.Summary}");
        }

        await Wait.UntilAsync(() => Task.FromResult(floods.HaveAllRun), "every flood has reached a node", stop: run.Stop);
        await floods.StopAsync();
        await kept.StopAsync();
        await Judge.RequireKeptAsync(lab.Addresses, [.. kept.Acknowledged]);
        Judge.RequireFresh(kept);
        RequireRunning();
        var faults = string.Join(", ", _faults.Select(fault => $"{fault.Value} {fault.Key}"));
        return $"{faults}; convergence: {ScriptRun.Summary(_convergence)}; {floods.Summary}; "
            + $"{_operations} operations linearizable; {kept.Acknowledged.Count} acknowledged writes at every node";
    }

    /// <summary>Injects one or two faults, heals them, and waits until all nodes have converged.</summary>
    private async Task<string> RunRoundAsync(TimeSpan longestFault)
    {
        using var poller = new StatusPoller(lab.Addresses);
        await using var registers = new RegisterLoad(lab.Addresses, RequestTimeout) { Pause = TimeSpan.FromMilliseconds(20) };
        registers.Start();

        // The victims differ, and only the first may lose its disk, so a majority of the disks always survives.
        var victims = run.Shuffle(Enumerable.Range(0, Nodes));
        var first = (Fault)run.Random.Next((int)Fault.Replace + 1);
        var second = (Fault)run.Random.Next((int)Fault.Replace);
        Fault[] faults = run.Random.Next(3) == 0 ? [first, second] : [first];
        var hold = run.Draw(longestFault);
        var leader = StatusPoller.FindLeader(await poller.QueryAsync());
        for (var i = 0; i < faults.Length; i++)
        {
            await InjectAsync(faults[i], victims[i], victims[^1]);
        }

        await Task.Delay(hold, run.Stop);
        for (var i = 0; i < faults.Length; i++)
        {
            Heal(faults[i], victims[i]);
        }

        var description = string.Join(
            " and ", faults.Select((fault, i) => $"{fault} of node {victims[i]}{(victims[i] == leader ? " (leader)" : "")}"));
        try
        {
            _convergence.Add((await poller.WaitUntilAgreedAsync(AgreedLimit, run.Stop)).Took);
        }
        catch (TimeoutException)
        {
            run.Print($"no convergence after {description}");
            RequireRunning();
            throw;
        }

        RequireRunning();
        await registers.StopAsync();
        Judge.RequireLinearizable(registers);
        _operations += registers.History.Count;
        return $"{description} for {ScriptRun.Seconds(hold)}, converged in {ScriptRun.Seconds(_convergence[^1])}";
    }

    private async Task InjectAsync(Fault fault, int node, int peer)
    {
        RequireRunning(node);
        _faults[fault] = _faults.GetValueOrDefault(fault) + 1;
        switch (fault)
        {
            case Fault.SlowLink:
                lab.Throttle(node, megabitsPerSecond: 4 << run.Random.Next(4));
                break;
            case Fault.DeadLink:
                lab.Cut([(node, peer), (peer, node)]);
                break;
            case Fault.HungDisk:
                disks.Hang(node);
                break;
            case Fault.Pause:
                cluster.Nodes[node].Signal("STOP");
                break;
            default:
                await cluster.Nodes[node].KillAsync();
                break;
        }
    }

    private void Heal(Fault fault, int node)
    {
        switch (fault)
        {
            case Fault.SlowLink:
                lab.Unthrottle(node);
                break;
            case Fault.DeadLink:
                lab.Heal();
                break;
            case Fault.HungDisk:
                disks.Resume(node);
                break;
            case Fault.Pause:
                cluster.Nodes[node].Signal("CONT");
                break;
            case Fault.Replace:
                cluster.Wipe(node);
                cluster.Nodes[node].Start();
                break;
            default:
                cluster.Nodes[node].Start();
                break;
        }
    }

    private void RequireRunning()
    {
        for (var node = 0; node < Nodes; node++)
        {
            RequireRunning(node);
        }
    }

    private void RequireRunning(int node) => RequireRunning(cluster, node);

    /// <summary>Fails if a node has exited or has run out of memory.</summary>
    public static void RequireRunning(DoozerdCluster cluster, int node)
    {
        var log = cluster.Nodes[node].Log.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (!cluster.Nodes[node].IsRunning)
        {
            throw new ScriptFailure($"node {node} exited: {log.LastOrDefault()}");
        }

        if (Array.Find(log, line => line.Contains(nameof(OutOfMemoryException), StringComparison.Ordinal)) is { } line)
        {
            throw new ScriptFailure($"node {node} ran out of memory: {line}");
        }
    }
}
