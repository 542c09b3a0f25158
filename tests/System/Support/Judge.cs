using System.Collections.Concurrent;
using Orleans.Doozer.Linearizability;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using Orleans.Doozer.SystemTests.Drills;

namespace Orleans.Doozer.SystemTests;

/// <summary>Checks that no acknowledged write was lost, no read was stale, and the history is linearizable.</summary>
internal static class Judge
{
    private const int ReadersPerNode = 8;
    private const int Named = 5;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    /// <summary>Reads the acknowledged writes back from each node's local state.</summary>
    /// <exception cref="DrillFailure">A write is missing or has the wrong value or revision.</exception>
    public static async Task RequireKeptAsync(
        IReadOnlyList<ServerAddress> nodes, IReadOnlyCollection<KeyValuePair<string, (string Value, long Revision)>> writes,
        ClusterIdentity? identity = null)
    {
        if (writes.Count == 0)
        {
            throw new DrillFailure("there are no acknowledged writes to look for");
        }

        var lost = new ConcurrentQueue<string>();
        await Task.WhenAll(nodes.Select(async node =>
        {
            var revision = await CatchUpAsync(node, identity);
            var left = new ConcurrentQueue<KeyValuePair<string, (string Value, long Revision)>>(writes);
            await Task.WhenAll(Enumerable.Range(0, ReadersPerNode)
                .Select(_ => Task.Run(() => ReadBackAsync(node, identity, revision, left, lost))));
        }));
        if (!lost.IsEmpty)
        {
            throw new DrillFailure($"{lost.Count} of {writes.Count} acknowledged writes are lost: {string.Join("; ", lost.Take(Named))}");
        }
    }

    /// <summary>Checks that no read missed a write acknowledged before it began.</summary>
    public static void RequireFresh(CrashLoad load)
    {
        if (!load.Stale.IsEmpty)
        {
            throw new DrillFailure($"{load.Stale.Count} reads were stale: {string.Join("; ", load.Stale.Take(Named))}");
        }
    }

    /// <summary>Checks that a history is linearizable.</summary>
    public static void RequireLinearizable(IReadOnlyCollection<Operation> history)
    {
        var result = LinearizabilityChecker.Check(history);
        Require.That(
            result.Verdict == Verdict.Linearizable,
            $"the history of {history.Count} operations is {result.Verdict}: {result.Explanation}");
    }

    /// <summary>Performs a linearizable read, which makes the node apply all previously acknowledged writes.</summary>
    /// <returns>A revision of this node that includes those writes.</returns>
    private static async Task<long> CatchUpAsync(ServerAddress node, ClusterIdentity? identity)
    {
        using var client = new NodeClient(node) { Identity = identity };
        var revision = 0L;
        await Wait.UntilAsync(
            async () => await client.GetAsync("/ctl/name") is not null && (revision = (await client.StatusAsync())?.Revision ?? 0) > 0,
            $"{node} answers a linearizable read", MaxWait);
        return revision;
    }

    private static async Task ReadBackAsync(
        ServerAddress node, ClusterIdentity? identity, long revision,
        ConcurrentQueue<KeyValuePair<string, (string Value, long Revision)>> left, ConcurrentQueue<string> lost)
    {
        using var client = new NodeClient(node) { Identity = identity };
        while (left.TryDequeue(out var write))
        {
            (string Value, long Revision)? read = null;
            await Wait.UntilAsync(async () => (read = await client.GetAsync(write.Key, revision)) is not null, $"{node} reads {write.Key}", MaxWait);
            if (read != write.Value)
            {
                lost.Enqueue($"{write.Key} was acknowledged as {write.Value}, and is {read} at {node}");
            }
        }
    }
}
