namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Faults that combine injections at random moments.</summary>
internal static class Crashes
{
    private static readonly Step Gap = Hold.UpTo(0.4);

    // Orleans alone would take 90 s.
    private static readonly TimeSpan ServingLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DeadLimit = TimeSpan.FromSeconds(10);

    /// <summary>Kills all storage nodes, and starts all or only a majority of them first, in random order.</summary>
    public static Fault RestartAll(Files files) => new("kill and restart all nodes", async run =>
    {
        var nodes = run.Cluster.Storage;
        run.Round.Victims.AddRange(nodes);
        await KillAllAsync(run);
        if (run.Random.Next(4) == 0)
        {
            run.Print("  the nodes are killed again during their startup");
            await StartInTurnAsync(run, run.Shuffle(nodes));
            await Hold.UpTo(4)(run);
            await KillAllAsync(run);
        }

        var order = run.Shuffle(nodes);
        var first = run.Pick([nodes.Count, (nodes.Count / 2) + 1]);
        var before = files.Count;
        await StartInTurnAsync(run, order[..first]);
        var took = await run.UntilAsync(() => files.Count > before, "a write is acknowledged", run.LimitOf(ServingLimit));
        run.Measure($"write after the start of {first} nodes", took);
        await StartInTurnAsync(run, order[first..]);
        await Recover.UntilServingAsync(run);
    });

    /// <summary>Wipes a node after a moment or after its eviction, and sometimes again while it joins.</summary>
    public static Fault WipeOne { get; } = new("wipe a node", async run =>
    {
        // The bootstrap node goes first, because it is the one that might bootstrap again.
        var target = run.Round.Number == 0 ? Target.BootstrapNode : Target.Any(Role.Storage);
        var node = await target(run);
        await Fault.InjectAsync(run, run.Pick([Hold.UpTo(3), Hold.UntilEvicted(DeadLimit)]), (Inject.Wipe, node));
        if (run.Random.Next(4) == 0)
        {
            await Hold.UpTo(5)(run);
            await Fault.InjectAsync(run, Hold.None, (Inject.Wipe, node));
        }

        await Recover.UntilServingAsync(run);
    });

    /// <summary>Returns a fault for each injection. One time in three, another node suffers too, but it keeps its disk.</summary>
    public static Fault[] SinglyOrInPairs(Injection[] injections, Step hold) => Array.ConvertAll(injections, first =>
        new Fault($"{first.Name} a node", run =>
        {
            var nodes = run.Shuffle(run.Cluster.Storage);
            var second = run.Pick(injections.Except([Inject.Wipe]));
            return run.Random.Next(3) == 0
                ? Fault.InjectAsync(run, hold, (first, nodes[0]), (second, nodes[1]))
                : Fault.InjectAsync(run, hold, (first, nodes[0]));
        }));

    /// <summary>Kills the nodes at once, or in quick succession so that the others still lead and hold elections.</summary>
    private static async Task KillAllAsync(DrillRun run)
    {
        var gap = run.Pick([Gap, Hold.None]);
        List<Task> exits = [];
        foreach (var node in run.Shuffle(run.Cluster.Storage))
        {
            exits.Add(node.KillAsync());
            await gap(run);
        }

        await Task.WhenAll(exits);
    }

    private static async Task StartInTurnAsync(DrillRun run, List<Member> nodes)
    {
        foreach (var node in nodes)
        {
            await Gap(run);
            node.Start();
        }
    }
}
