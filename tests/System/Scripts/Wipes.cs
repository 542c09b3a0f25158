using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Kills nodes under load, deletes their directories, and restarts them with -a as an operator would. Each must rejoin as a new
/// node and replace the lost voter, without losing an acknowledged write or bootstrapping a second cluster.
/// </summary>
internal sealed class Wipes(ScriptRun run, DoozerdCluster cluster)
{
    /// <summary>The time within which Orleans must declare a killed silo dead.</summary>
    private static readonly TimeSpan DeadLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AgreedLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LoadMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AwayMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AgainMax = TimeSpan.FromSeconds(5);
    private readonly List<TimeSpan> _dead = [];
    private readonly List<TimeSpan> _voting = [];

    public static Task<int> RunAsync(ClusterPlan plan, int rounds, int? seed, CancellationToken stop) =>
        ScriptRun.RunAsync(seed, run => run.WithClusterAsync(plan, cluster => new Wipes(run, cluster).RunAsync(rounds)), stop);

    private async Task<string> RunAsync(int rounds)
    {
        await using var load = new ScriptLoad([.. cluster.Nodes.Select(node => node.Address)]);
        using var board = new StatusPoller(load.Nodes);
        using var membership = new MembershipView();
        var before = (await board.WaitUntilAgreedAsync(AgreedLimit, run.Stop)).Reports;
        load.Start();
        for (var round = 1; round <= rounds; round++)
        {
            load.BeginEpoch();
            await load.WaitForWritesAsync(100, run.Stop);
            await Task.Delay(run.Draw(LoadMax), run.Stop);

            // The bootstrap node goes first, because it is the one that might bootstrap again.
            var index = round == 1 ? 0 : run.Random.Next(cluster.Nodes.Count);
            var what = index == StatusPoller.FindLeader(before) ? "the leader" : "a follower";
            var line = await WipeAsync(index, before[index].Node, membership);
            var start = TimeProvider.System.GetTimestamp();
            var after = (await board.WaitUntilAgreedAsync(AgreedLimit, run.Stop)).Reports;
            _voting.Add(TimeProvider.System.GetElapsedTime(start));
            RequireOneNewNode(before, after, index);
            run.Print($"round {round}: node {index}, {what}: {line}, votes {ScriptRun.Since(start)} after it serves; {await load.RequireKeptAsync()}");
            before = after;
        }

        return $"{rounds} rounds; killed silo dead after: {ScriptRun.Summary(_dead)}; from serving to voting: {ScriptRun.Summary(_voting)}; "
            + await load.StopAndCheckAsync();
    }

    private async Task<string> WipeAsync(int index, string node, MembershipView membership)
    {
        await cluster.Nodes[index].KillAsync();
        var line = await KeepDownAsync(index, node, membership);
        cluster.Wipe(index);
        cluster.Nodes[index].Start();
        if (run.Random.Next(4) == 0)
        {
            // The node is wiped again while it joins.
            var moment = run.Draw(AgainMax);
            await Task.Delay(moment, run.Stop);
            await cluster.Nodes[index].KillAsync();
            cluster.Wipe(index);
            cluster.Nodes[index].Start();
            line += $", wiped again {ScriptRun.Seconds(moment)} after the start";
        }

        var start = TimeProvider.System.GetTimestamp();
        await cluster.Nodes[index].WaitAsync();
        return $"{line}, serves {ScriptRun.Since(start)} after the start";
    }

    /// <summary>Keeps the node down briefly, or occasionally until Orleans has declared it dead.</summary>
    private async Task<string> KeepDownAsync(int index, string node, MembershipView membership)
    {
        if (run.Random.Next(2) == 0)
        {
            var moment = run.Draw(AwayMax);
            await Task.Delay(moment, run.Stop);
            return $"away for {ScriptRun.Seconds(moment)}";
        }

        var witness = cluster.Nodes[(index + 1) % cluster.Nodes.Count].Address;
        _dead.Add(await membership.WaitUntilDeadAsync(node, witness, DeadLimit, run.Stop));
        return $"dead for Orleans after {ScriptRun.Seconds(_dead[^1])}";
    }

    private void RequireOneNewNode(IReadOnlyList<StatusReport> before, IReadOnlyList<StatusReport> after, int index)
    {
        if (after.Any(report => report.ClusterId != before[0].ClusterId) || FoundedAgain(index))
        {
            throw new ScriptFailure(
                $"there is a second cluster: {before[0].ClusterId} before, and {string.Join(", ", after.Select(report => report.ClusterId))} after");
        }

        for (var i = 0; i < after.Count; i++)
        {
            if ((after[i].Node == before[i].Node) != (i != index))
            {
                throw new ScriptFailure($"node {i} was {before[i].Node} and is {after[i].Node}, when node {index} was wiped");
            }
        }
    }

    private bool FoundedAgain(int index) =>
        cluster.Nodes[index].Log.Contains("bootstrapped cluster", StringComparison.OrdinalIgnoreCase);
}
