using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.SystemTests.Documentation;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Writes to two stores while all but two nodes lose their disks, and recovers them as the runbook prescribes. Every acknowledged
/// write that either survivor has must remain.
/// </summary>
internal sealed class Survivors : Workload
{
    private static readonly string[] Stores = [NodePlan.DefaultStore, NodePlan.SecondStore];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(2);
    private readonly ConcurrentQueue<(string Store, string Path)> _acknowledged = new();
    private int _writes;

    public Fault[] Losses =>
    [
        new("lose a majority", async _ => await RecoverAsync(await WriteUntilLossAsync())),
        new("lose a majority, and recover a partitioned former leader", async _ => await RecoverAsync(await DeposeLeaderAsync())),
    ];

    public override async Task StartAsync()
    {
        await Cluster.StartAsync();
        await Cluster.RunCliAsync(["status", "--wait"]);
    }

    public override Task<string> FinishAsync() => Task.FromResult("each recovery kept the survivors' writes");

    private static async Task<List<(string Store, string Path)>> ListAsync(Func<string, Task<string>> dump)
    {
        List<(string, string)> files = [];
        foreach (var store in Stores)
        {
            var lines = (await dump(store)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            files.AddRange(lines.Select(line => (store, line.Split(' ')[0])));
        }

        return files;
    }

    private async Task RecoverAsync(List<Member> survivors)
    {
        var doozerd = Cluster.Setup.Doozerd;
        var reports = await Task.WhenAll(survivors.Select(node => StatusAsync(node, Stores[1])));
        await Task.WhenAll(survivors.Concat(Cluster.Of(Role.Routing)).Select(silo => silo.KillAsync()));
        var held = await Task.WhenAll(survivors.Select(
            node => ListAsync(store => node.RunAsync(doozerd, ["--store", store, "-d", node.Plan.Data, "--dump"]))));
        var expected = held.SelectMany(files => files).Intersect(_acknowledged).ToList();

        Cluster.Network.Heal();
        var chosen = survivors[0];
        await RecoverUnlistedAsync(chosen, ["--survivor", survivors[1].Plan.Data, "--yes", reports[0].Node]);

        var lost = expected.Except(await ListAsync(store => Cluster.RunCliAsync(["--store", store, "dump", "/w/*"]))).Count();
        Require.That(lost == 0 && expected.Count > 0, $"{lost} of {expected.Count} writes are lost");
        Run.Print($"  kept {expected.Count} writes; the recovered node lacked {expected.Except(held[0]).Count()}"
            + $", and its log was {reports[0].AcceptedSlot - reports[1].AcceptedSlot} slots longer");
    }

    /// <summary>Recovers a node that no list names, as if it had joined later. The others get the list that it prints.</summary>
    private async Task RecoverUnlistedAsync(Member chosen, string[] options)
    {
        var others = Cluster.Storage.FindAll(node => node != chosen);
        chosen.Plan = chosen.Plan with { Peers = [.. others.Take(3).Select(node => node.Plan.Address)] };
        var result = await chosen.RunForResultAsync(
            Cluster.Setup.Doozerd, ["recover", .. NodeCommand.LocationOf(chosen.Plan), .. options]);

        var printed = Regex.Match(result.Error, @"^ +\w+=(\S+)$", RegexOptions.Multiline).Groups[1].Value.Split(',');
        var listsRegisters = Cluster.Hosts.HasFlag(Hosts.Individual);
        string[] peers = [.. chosen.Plan.Peers, chosen.Plan.Address];
        Require.That(
            printed.SequenceEqual(listsRegisters ? peers.Select(NodePlan.RegisterOf) : peers),
            $"the recovery did not print the list with {chosen}: {result}");
        foreach (var node in others)
        {
            node.Wipe();
            node.Plan = node.Plan with { Peers = peers };
        }

        await Cluster.StartAsync();
        await Cluster.RunCliAsync(["status", "--wait", "--cluster-id", PrintedClusterId.Find(result) ?? ""]);
    }

    private async Task<List<Member>> WriteUntilLossAsync()
    {
        var survivors = Run.Shuffle(Cluster.Storage)[..2];
        var endLoad = await StartLoadAsync(Stores, Cluster.Storage.Except(survivors));
        await LoseAllButAsync(survivors);
        await endLoad();
        return survivors;
    }

    /// <summary>Isolates the second store's leader, whose successor then decides other writes in the same slots.</summary>
    private async Task<List<Member>> DeposeLeaderAsync()
    {
        var store = Stores[1];
        var leader = await FindLeaderAsync(store, Cluster.Storage);
        var others = Cluster.Storage.FindAll(node => node != leader);
        var endLoad = await StartLoadAsync([Stores[0]], others);
        await Inject.Isolate.ApplyAsync(Run, leader);

        // Writes that arrive together would share one slot.
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async write =>
        {
            await Task.Delay(5 * write, Run.Stop);
            using var client = Cluster.Connect(leader, Attempt, store);
            await WriteAsync(client);
        }));
        List<Member> survivors = [leader, await FindLeaderAsync(store, others)];
        using var successor = Cluster.Connect(survivors[1], Attempt, store);
        await Run.UntilAsync(() => WriteAsync(successor), "the new leader acknowledges a write", Limit);
        await LoseAllButAsync(survivors);
        await endLoad();
        return survivors;
    }

    /// <summary>Starts writers and waits until they work. Returns the function that ends them.</summary>
    private async Task<Func<Task>> StartLoadAsync(string[] stores, IEnumerable<Member> nodes)
    {
        var wanted = _acknowledged.Count + 300;
        var end = Run.RunInBackground(stop => Task.WhenAll(nodes.SelectMany(_ => stores, async (node, store) =>
        {
            using var client = Cluster.Connect(node, Attempt, store);
            while (!stop.IsCancellationRequested)
            {
                await WriteAsync(client);
            }
        })));
        await Run.UntilAsync(() => _acknowledged.Count > wanted, "the load runs", Limit);
        return end;
    }

    private async Task<bool> WriteAsync(NodeClient client)
    {
        var path = $"/w/{Interlocked.Increment(ref _writes)}";
        if ((await client.SetAsync(path, "x")).Outcome != Outcome.Ok)
        {
            return false;
        }

        _acknowledged.Enqueue((client.Store!, path));
        return true;
    }

    private async Task<Member> FindLeaderAsync(string store, List<Member> nodes)
    {
        var index = -1;
        await Run.UntilAsync(
            async () =>
            {
                var reports = await Task.WhenAll(nodes.Select(node => StatusAsync(node, store)));
                index = Array.FindIndex(reports, report => report.Leader == report.Node);
                return index >= 0;
            },
            $"store {store} has a leader", Limit);
        return nodes[index];
    }

    private async Task<StatusReport> StatusAsync(Member node, string store)
    {
        using var client = Cluster.Connect(node, store: store);
        return await client.StatusAsync() ?? throw new DrillFailure($"{node} did not report the status of store {store}");
    }

    private Task LoseAllButAsync(List<Member> survivors) =>
        Task.WhenAll(Cluster.Storage.Except(survivors).Select(node => node.KillAsync()));
}
