using System.Collections.Concurrent;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.SystemTests.Network;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Five nodes with two stores lose three disks under load, and are recovered as the runbook prescribes. Every acknowledged write
/// that either survivor has must remain. In every second round, the recovered node is a partitioned former leader.
/// </summary>
internal sealed class Survivors(ScriptRun run, NetworkLab lab, DoozerdCluster cluster)
{
    private static readonly string[] Stores = ["default", "state"];
    private static readonly int[] All = [0, 1, 2, 3, 4];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly ConcurrentQueue<(string Store, string Path)> _acknowledged = new();
    private int _writes;

    public static Task<int> RunAsync(int rounds, int? seed, CancellationToken stop) => ScriptRun.RunAsync(
        seed,
        async run =>
        {
            // A long election timeout gives a partitioned leader the time to extend its log.
            string[] options = ["--stores", string.Join(',', Stores), "--election-timeout", "1000"];
            using var lab = new NetworkLab(All.Length);
            await using var cluster = new DoozerdCluster(new(lab.Addresses) { Wrapper = lab.Wrapper, Options = options });
            var drill = new Survivors(run, lab, cluster);
            await drill.StartAllAsync();
            for (var round = 1; round <= rounds; round++)
            {
                run.Print($"round {round}: {await drill.RunRoundAsync(deposesLeader: round % 2 == 0)}");
            }

            return ScriptRun.Text($"{rounds} recoveries kept every acknowledged write that a survivor had");
        },
        stop);

    private async Task<string> RunRoundAsync(bool deposesLeader)
    {
        var survivors = deposesLeader ? await DeposeLeaderAsync() : await WriteUntilLossAsync();
        var reports = await Task.WhenAll(survivors.Select(node => StatusAsync(node, Stores[1])));
        await Task.WhenAll(survivors.Select(node => cluster.Nodes[node].KillAsync()));
        var held = await Task.WhenAll(survivors.Select(node => ListAsync(Programs.Doozerd, "-d", cluster.DataOf(node), "--dump")));
        var expected = held.SelectMany(files => files).Intersect(_acknowledged).ToList();

        lab.Heal();
        var chosen = survivors[0];
        await SucceedAsync(
            Programs.Doozerd,
            ["recover", "-l", $"{lab.Addresses[chosen]}", "-a", string.Join(',', lab.Addresses), "-d", cluster.DataOf(chosen),
                "--stores", string.Join(',', Stores), "--insecure", "--survivor", cluster.DataOf(survivors[1]),
                "--yes", reports[0].Node]);
        Array.ForEach([.. All.Except([chosen])], cluster.Wipe);
        await StartAllAsync();

        var lost = expected.Except(await ListAsync(Programs.Doozer, "dump", "/w/*")).ToList();
        if (lost.Count > 0 || expected.Count == 0)
        {
            cluster.IsKept = true;
            throw new ScriptFailure($"{lost.Count} of {expected.Count} writes are lost; the data is kept in {cluster.Root}");
        }

        var lead = reports[0].AcceptedSlot - reports[1].AcceptedSlot;
        return ScriptRun.Text($"kept {expected.Count} writes; the recovered node lacked {expected.Except(held[0]).Count()}")
            + (deposesLeader ? ScriptRun.Text($", as a former leader whose log was {lead} slots longer") : "");
    }

    private async Task<List<int>> WriteUntilLossAsync()
    {
        var survivors = run.Shuffle(All).Take(2).ToList();
        await UnderLoadAsync(Stores, All.Except(survivors), () => LoseAllButAsync(survivors));
        return survivors;
    }

    /// <summary>Isolates the second store's leader, whose successor then decides other writes in the same slots.</summary>
    private async Task<List<int>> DeposeLeaderAsync()
    {
        var store = Stores[1];
        var leader = await FindLeaderAsync(store, All);
        var others = All.Except([leader]).ToList();
        List<int> survivors = [leader];
        await UnderLoadAsync([Stores[0]], others, async () =>
        {
            lab.Cut(others.SelectMany(other => new[] { (leader, other), (other, leader) }));

            // Writes that arrive together would share one slot.
            await Task.WhenAll(Enumerable.Range(0, 100).Select(async write =>
            {
                await Task.Delay(5 * write, run.Stop);
                using var client = Connect(leader, store);
                await WriteAsync(client);
            }));
            survivors.Add(await FindLeaderAsync(store, others));
            using var successor = Connect(survivors[1], store);
            await Wait.UntilAsync(() => WriteAsync(successor), "the new leader acknowledges a write", Limit, run.Stop);
            await LoseAllButAsync(survivors);
        });
        return survivors;
    }

    private async Task UnderLoadAsync(string[] stores, IEnumerable<int> nodes, Func<Task> fault)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(run.Stop);
        var wanted = _acknowledged.Count + 300;
        var writers = nodes.SelectMany(_ => stores, Connect).Select(async client =>
        {
            using (client)
            {
                while (!done.IsCancellationRequested)
                {
                    await WriteAsync(client);
                }
            }
        }).ToList();
        try
        {
            await Wait.UntilAsync(() => Task.FromResult(_acknowledged.Count > wanted), "the load runs", Limit, run.Stop);
            await fault();
        }
        finally
        {
            await done.CancelAsync();
            await Task.WhenAll(writers);
        }
    }

    private async Task<bool> WriteAsync(NodeClient client)
    {
        var path = ScriptRun.Text($"/w/{Interlocked.Increment(ref _writes)}");
        if ((await client.SetAsync(path, "x")).Outcome != Outcome.Ok)
        {
            return false;
        }

        _acknowledged.Enqueue((client.Store!, path));
        return true;
    }

    private async Task<int> FindLeaderAsync(string store, IReadOnlyList<int> nodes)
    {
        var index = -1;
        await Wait.UntilAsync(
            async () =>
            {
                var reports = await Task.WhenAll(nodes.Select(node => StatusAsync(node, store)));
                index = Array.FindIndex(reports, report => report.Leader == report.Node);
                return index >= 0;
            },
            $"store {store} has a leader",
            Limit,
            run.Stop);
        return nodes[index];
    }

    private async Task<StatusReport> StatusAsync(int node, string store)
    {
        using var client = new NodeClient(lab.Addresses[node]) { Store = store };
        return await client.StatusAsync() ?? throw new ScriptFailure($"node {node} did not report the status of store {store}");
    }

    private NodeClient Connect(int node, string store) => new(lab.Addresses[node], TimeSpan.FromSeconds(2)) { Store = store };

    private Task LoseAllButAsync(List<int> survivors) =>
        Task.WhenAll(All.Except(survivors).Select(node => cluster.Nodes[node].KillAsync()));

    private async Task StartAllAsync()
    {
        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        await SucceedAsync(Programs.Doozer, ["status", "--wait"]);
    }

    private async Task<List<(string Store, string Path)>> ListAsync(string program, params string[] arguments)
    {
        var files = new List<(string, string)>();
        foreach (var store in Stores)
        {
            var dump = await SucceedAsync(program, ["--store", store, .. arguments]);
            files.AddRange(dump.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => (store, line.Split(' ')[0])));
        }

        return files;
    }

    private async Task<string> SucceedAsync(string program, string[] arguments)
    {
        var result = await Programs.RunAsync(program, arguments, uri: cluster.Uri);
        return result.ExitCode == 0 ? result.Output : throw new ScriptFailure($"{string.Join(' ', arguments)}: {result.Error}");
    }
}
