namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Runs processes that contend for one lock while they and the nodes are killed and frozen. Undisturbed holders must not overlap,
/// and the store must never accept a write from an earlier holder after one from a later holder.
/// </summary>
internal sealed class Locks(ScriptRun run, DoozerdCluster cluster, TimeSpan lease)
{
    private const int Holders = 6;
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private long _written;

    public static Task<int> RunAsync(ClusterPlan plan, int handovers, TimeSpan lease, int? seed, CancellationToken stop) => ScriptRun.RunAsync(
        seed, run => run.WithClusterAsync(plan, cluster => new Locks(run, cluster, lease).RunAsync(handovers)), stop);

    private async Task<string> RunAsync(int handovers)
    {
        await using var doozer = DoozerClient.Connect(cluster.Uri);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(run.Stop);
        var watching = WatchAsync(doozer, end.Token);
        using var holders = new LockHolders(cluster.Uri, lease);
        for (var i = 0; i < Holders; i++)
        {
            holders.Victims.Start();
        }

        var done = new SortedDictionary<string, int>();
        while (holders.Count < handovers)
        {
            await Task.Delay(run.Draw(PauseMax), run.Stop);
            var what = await DisturbAsync(holders);
            done[what] = done.GetValueOrDefault(what) + 1;
            var before = holders.Count;
            await Wait.UntilAsync(() => Task.FromResult(holders.Count > before || watching.IsCompleted), $"a process acquires the lock after: {what}", MaxWait);
            if (watching.IsCompleted)
            {
                break;
            }

            run.Print($"{what}; {holders.Count} holders so far, {holders.RequireOneAtATime()} hand-overs in order");
        }

        await end.CancelAsync();
        await watching;
        return $"{holders.Count} holders, {holders.RequireOneAtATime()} hand-overs in order, {_written} writes through the lock in order of their tokens; "
            + string.Join(", ", done.Select(each => $"{each.Value} times {each.Key}"));
    }

    private async Task<string> DisturbAsync(LockHolders holders)
    {
        var victim = run.Random.Next(holders.Victims.Count);
        var node = cluster.Nodes[run.Random.Next(cluster.Nodes.Count)];
        switch (run.Random.Next(4))
        {
            case 0:
                await holders.Victims.KillAsync(victim);
                return "a process killed";
            case 1:
                await holders.Victims.FreezeAsync(victim, lease * 1.5, run.Stop);
                return "a process frozen longer than its lease";
            case 2:
                node.Signal("STOP");
                await Task.Delay(run.Draw(lease * 1.5), run.Stop);
                node.Signal("CONT");
                return "a node frozen";
            default:
                await node.KillAsync();
                await node.StartAsync();
                return "a node killed";
        }
    }

    private async Task WatchAsync(DoozerClient doozer, CancellationToken stop)
    {
        try
        {
            var last = 0L;
            await foreach (var change in doozer.WatchAsync(LockHolder.Written, cancellationToken: stop))
            {
                var token = BitConverter.ToInt64(change.Value.Span);
                _written++;
                last = token > last ? token : throw new ScriptFailure($"the store accepted a write of holder {token} after one of {last}");
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Cancellation is the normal exit.
        }
    }
}
