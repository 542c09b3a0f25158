using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>Upgrades a cluster of a release node by node under load, and rolls one node back on the way. No write is refused or
/// lost. If the release cannot read timestamps, the store records none until the last node is upgraded.</summary>
internal sealed class Upgrade(ScriptRun run, DoozerdCluster cluster, ScriptLoad load)
{
    private const int Callers = 16;
    private static readonly TimeSpan AgreedLimit = TimeSpan.FromSeconds(60);

    /// <summary>Runs the script.</summary>
    /// <param name="last">The doozerd that the nodes run first.</param>
    /// <param name="next">The doozerd that they are upgraded to.</param>
    /// <param name="stop">Cancels the script.</param>
    public static Task<int> RunAsync(string last, string next, CancellationToken stop) => ScriptRun.RunAsync(
        run => run.WithClusterAsync(ClusterPlan.OnLoopback(3) with { Program = last }, async cluster =>
        {
            await using var load = new ScriptLoad([.. cluster.Nodes.Select(node => node.Address)]);
            return await new Upgrade(run, cluster, load).RunAsync(last, next);
        }), stop);

    private async Task<string> RunAsync(string last, string next)
    {
        using var board = new StatusPoller(load.Nodes);
        await using var applications = new SoakLoad(cluster.Uri);
        applications.Start(Callers);
        load.Start();
        await load.WaitForWritesAsync(100, run.Stop);
        await WaitForWritesAsync(applications);
        await using var client = DoozerClient.Connect(cluster.Uri);
        await RequireOtherStoreRejectedAsync(client);
        var readsTimes = await client.WalkAsync($"/ctl/node/*/{StoreFormat.FileName}", cancellationToken: run.Stop)
            .AnyAsync(file => StoreFormat.Parse(file.Text) >= StoreFormat.Stamps, run.Stop);
        foreach (var (node, program) in new[] { (0, next), (1, next), (0, last), (0, next), (2, next) })
        {
            if (!readsTimes && await GetTimeAsync(client) is { } early)
            {
                throw new ScriptFailure($"the store has the time {early:O} while a node is old");
            }

            var what = StatusPoller.FindLeader(await board.QueryAsync()) == node ? $"node {node}, the leader," : $"node {node}";
            var start = TimeProvider.System.GetTimestamp();
            await cluster.Nodes[node].StopAsync();
            cluster.Upgrade(node, program);
            await cluster.Nodes[node].StartAsync();
            var (_, reports) = await board.WaitUntilAgreedAsync(AgreedLimit, run.Stop);
            var took = ScriptRun.Since(start);
            var figures = RequireNoneRefused(applications, $"while node {node} was replaced");
            run.Print($"{what} has version {reports[node].Version} and votes {took} after its end was asked for; meanwhile {figures}");
        }

        await Wait.UntilAsync(async () => await GetTimeAsync(client) is not null, "the store keeps times", stop: run.Stop);
        await load.WaitForWritesAsync(100, run.Stop);
        return $"no write was refused; {await load.StopAndCheckAsync()}";
    }

    /// <summary>Checks that a released node does not apply a write for another store to its default one.</summary>
    private async Task RequireOtherStoreRejectedAsync(DoozerClient client)
    {
        var result = await Programs.RunAsync(Programs.Doozer, ["--store", "other", "put", "/misplaced", "1"], uri: cluster.Uri);
        if (result.ExitCode == 0 || await client.GetAsync("/misplaced", cancellationToken: run.Stop) is not null)
        {
            throw new ScriptFailure("a released node accepted a write for another store");
        }

        run.Print($"a write for another store is rejected: {result.Error.Trim()}");
    }

    /// <summary>Waits until the applications write. The count spans the polls, so it requires no particular throughput.</summary>
    private async Task WaitForWritesAsync(SoakLoad applications)
    {
        var writes = 0;
        await Wait.UntilAsync(
            () =>
            {
                writes += applications.Take().Writes.Length;
                return Task.FromResult(writes > Callers);
            },
            "the applications write",
            stop: run.Stop);
    }

    /// <summary>Returns the store's time, or null while some node cannot read timestamps.</summary>
    private async Task<DateTimeOffset?> GetTimeAsync(DoozerClient client)
    {
        try
        {
            return await client.GetTimeAsync(run.Stop);
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.UnknownVerb)
        {
            return null;
        }
    }

    private static string RequireNoneRefused(SoakLoad applications, string when)
    {
        var figures = applications.Take();
        return figures is { Errors: 0, Writes.Length: > 0 }
            ? ScriptRun.Text($"{figures.Writes.Length} writes, of which {figures.Writes.Count(took => took > 1000)} took more than a second, the slowest {figures.Writes[^1]:0} ms")
            : throw new ScriptFailure($"{figures.Errors} calls failed {when}, {figures.Writes.Length} writes succeeded; the last error: {applications.LastError}");
    }
}
