using Orleans.Doozer.Linearizability;
using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests;

/// <summary>Checks that SIGKILL under load loses no acknowledged write and causes no stale read.</summary>
[Collection(ClusterTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class CrashTests(SharedCluster shared, ITestOutputHelper output)
{
    private const int OperationsToJudge = 500;

    // Without this pause, the clients starve starting nodes of CPU and write too many files to verify on every node.
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(5);

    [Fact]
    public async Task ThreeNodes_FollowerThenLeaderKilledAndRestartedUnderLoad_LoseNothingAndServeNothingStale()
    {
        var cluster = await shared.StartAsync();
        await using var load = new CrashLoad([.. cluster.Nodes.Select(node => node.Address)], Rest);
        await using var registers = new RegisterLoad([.. cluster.Nodes.Select(node => node.Address)]);
        load.Start(writersPerNode: 4);
        registers.Start();
        await load.WaitForWritesAsync(200);

        var leader = await cluster.FindLeaderAsync();
        await KillAndRestartAsync(cluster, load, (leader + 1) % 3);
        await KillAndRestartAsync(cluster, load, await cluster.FindLeaderAsync());
        await registers.WaitForOperationsAsync(OperationsToJudge);
        await Wait.UntilAsync(() => Task.FromResult(load.Reads > 100), "more than 100 reads are answered");
        await load.StopAsync();
        await registers.StopAsync();

        Assert.Empty(load.Stale);
        RequireLinearizable(registers);
        await RequireAllAsync(cluster, load);
    }

    [Fact]
    public async Task ThreeNodes_AllKilledAtOnceAndRestarted_LoseNothing()
    {
        var cluster = await shared.StartAsync();
        await using var load = new CrashLoad([.. cluster.Nodes.Select(node => node.Address)], Rest);
        await using var registers = new RegisterLoad([.. cluster.Nodes.Select(node => node.Address)]);
        load.Start(writersPerNode: 4);
        registers.Start();
        await load.WaitForWritesAsync(500);
        await registers.WaitForOperationsAsync(OperationsToJudge / 2);

        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        foreach (var node in cluster.Nodes.AsEnumerable().Reverse())
        {
            node.Start();
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.WaitAsync()));
        await load.WaitForWritesAsync(100);
        await registers.WaitForOperationsAsync(OperationsToJudge / 2);
        await load.StopAsync();
        await registers.StopAsync();

        Assert.Empty(load.Stale);
        RequireLinearizable(registers);
        await RequireAllAsync(cluster, load);
    }

    /// <summary>Writes 24 MiB, of which 16 MiB stay in memory. A base snapshot would require 64 MiB plus the history.</summary>
    [Fact]
    public async Task Node_DownWhileMoreIsWrittenThanStaysInMemory_CatchesUpFromTheJournals()
    {
        var cluster = await shared.StartAsync();
        using var board = new StatusPoller([.. cluster.Nodes.Select(node => node.Address)]);
        using var client = new NodeClient(cluster.Nodes[0].Address);
        var away = cluster.Nodes[2];
        var copies = Copies();
        await away.KillAsync();
        var written = new Dictionary<string, (string Value, long Revision)>();
        for (var i = 0; i < 48; i++)
        {
            var value = $"{i}".PadRight(512 * 1024, 'x');
            var (outcome, revision) = await client.SetAsync($"/large/{i}", value);
            Assert.Equal(Outcome.Ok, outcome);
            written[$"/large/{i}"] = (value, revision);
        }

        away.Start();
        await away.WaitAsync();
        await board.WaitUntilAgreedAsync(Deadline.Of(20), default);

        Assert.Equal(copies, Copies());
        using var reader = new NodeClient(away.Address);
        var revisionNow = written.Values.Max(file => file.Revision);
        foreach (var (path, file) in written)
        {
            Assert.Equal(file, await reader.GetAsync(path, revisionNow));
        }

        int Copies() => away.Log.Split("copying the data").Length - 1;
    }

    private static async Task KillAndRestartAsync(DoozerdCluster cluster, CrashLoad load, int node)
    {
        await cluster.Nodes[node].KillAsync();
        await load.WaitForWritesAsync(200);
        cluster.Nodes[node].Start();
        await cluster.Nodes[node].WaitAsync();
        await load.WaitForWritesAsync(200);
    }

    private void RequireLinearizable(RegisterLoad registers)
    {
        var result = LinearizabilityChecker.Check(registers.History);
        var unknown = registers.History.Count(operation => operation.Outcome == Linearizability.Outcome.Unknown);
        output.WriteLine($"{registers.History.Count} operations, {unknown} of unknown outcome: {result}");
        Assert.True(result.Verdict == Verdict.Linearizable, result.Explanation);
    }

    /// <summary>Checks that every node has every acknowledged write, with its value and revision.</summary>
    private static Task RequireAllAsync(DoozerdCluster cluster, CrashLoad load) =>
        Judge.RequireKeptAsync([.. cluster.Nodes.Select(node => node.Address)], [.. load.Acknowledged]);
}
