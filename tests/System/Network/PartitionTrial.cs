using Orleans.Doozer.Linearizability;
using Orleans.Doozer.SystemTests.Scripts;

namespace Orleans.Doozer.SystemTests.Network;

/// <summary>The measurements of one partition.</summary>
/// <param name="FirstWrite">
/// The time until a write begun during the partition was acknowledged, or null without a majority.
/// </param>
/// <param name="Dead">The time until Orleans declared the isolated node dead, or null if no node can be declared dead.</param>
/// <param name="Asked">The number of calls begun on minority nodes during the partition. None was answered.</param>
/// <param name="Serving">The time from healing until every node had acknowledged a new write.</param>
/// <param name="Agreed">
/// The time from healing until all silos were active and all nodes were caught-up voters of one leader.
/// </param>
internal sealed record PartitionResult(TimeSpan? FirstWrite, TimeSpan? Dead, int Asked, TimeSpan Serving, TimeSpan Agreed);

/// <summary>Partitions a cluster under load, checks which side makes progress, and heals it without manual restarts.</summary>
internal sealed class PartitionTrial(NetworkLab lab, DoozerdCluster cluster, ScriptLoad load)
{
    /// <summary>The time within which a partitioned node must be declared dead.</summary>
    public static readonly TimeSpan DeadLimit = Deadline.Of(10);

    /// <summary>The time within which the majority must acknowledge a write begun during the partition.</summary>
    public static readonly TimeSpan WriteLimit = Deadline.Of(5);

    /// <summary>The time within which all nodes must serve and agree after healing.</summary>
    public static readonly TimeSpan HealLimit = Deadline.Of(30);

    // This margin exceeds the delay of an in-flight packet plus a descheduled thread on a busy machine.
    private static readonly TimeSpan Bound = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(1);

    /// <summary>Runs one trial.</summary>
    /// <param name="cut">The partition.</param>
    /// <param name="hold">The partition's minimum duration.</param>
    /// <param name="stop">Cancels the trial.</param>
    /// <exception cref="ScriptFailure">A guarantee was violated.</exception>
    public async Task<PartitionResult> RunAsync(Partition cut, TimeSpan hold, CancellationToken stop)
    {
        using var board = new StatusPoller(load.Nodes);
        using var membership = new MembershipView();
        var before = await board.QueryAsync();
        load.BeginEpoch();
        await load.WaitForWritesAsync(100, stop);

        lab.Cut(cut.Directions);
        var begun = TimeProvider.System.GetTimestamp();
        RequireCut(cut);
        TimeSpan? dead = null;
        if (cut.Majority.Count > 0)
        {
            var victim = before[cut.Minority[0]]?.Node ?? throw new ScriptFailure($"node {cut.Minority[0]} did not report its status before the partition");
            await membership.WaitUntilDeadAsync(victim, load.Nodes[cut.Majority[0]], DeadLimit - TimeProvider.System.GetElapsedTime(begun), stop);
            dead = TimeProvider.System.GetElapsedTime(begun);
        }

        // The majority must acknowledge a write during the partition, however long a busy machine takes.
        if (cut.Majority.Count > 0)
        {
            await Wait.UntilAsync(
                () => Task.FromResult(WritesSince(cut, begun).Any()), "the majority acknowledges a write", WriteLimit, stop);
        }

        var rest = hold - TimeProvider.System.GetElapsedTime(begun);
        await Task.Delay(rest > TimeSpan.Zero ? rest : TimeSpan.Zero, stop);
        var ended = TimeProvider.System.GetTimestamp();
        lab.Heal();
        var serve = ServeAsync(stop);

        // A silo that was declared dead still responds until it reads its own status, and only then restarts.
        var healed = TimeProvider.System.GetTimestamp();
        var ids = before.Select(report => report?.Node ?? throw new ScriptFailure("a node did not report its status before the partition")).ToList();
        await Wait.UntilAsync(
            () => membership.AreActiveAsync(ids, load.Nodes[cut.Majority.Count > 0 ? cut.Majority[0] : 0]), "all silos are active again", HealLimit, stop);
        var after = (await board.WaitUntilAgreedAsync(HealLimit, stop)).Reports;
        var agreed = TimeProvider.System.GetElapsedTime(healed);
        var serving = await serve;
        if (!ids.SequenceEqual(after.Select(report => report.Node)) || cluster.Nodes.Any(node => node.Process.HasExited))
        {
            throw new ScriptFailure("a node exited or changed its ID during the partition");
        }

        return new PartitionResult(FirstWrite(cut, begun), dead, RequireSilence(cut, begun, ended), serving, agreed);
    }

    private void RequireCut(Partition cut)
    {
        var (from, to) = cut.Directions[0];
        if (lab.CanConnect(from, to))
        {
            throw new ScriptFailure($"the link from node {from} to node {to} is not partitioned: a connection succeeded");
        }
    }

    /// <summary>Waits until every node acknowledges a new write.</summary>
    private async Task<TimeSpan> ServeAsync(CancellationToken stop)
    {
        var times = await Task.WhenAll(load.Nodes.Select(async node =>
        {
            using var client = new NodeClient(node, Attempt);
            return await Wait.UntilAsync(
                async () => (await client.SetAsync($"/healed/{node}", "x")).Outcome == Outcome.Ok, $"{node} acknowledges a write again", HealLimit, stop);
        }));
        return times.Max();
    }

    private TimeSpan? FirstWrite(Partition cut, long begun)
    {
        if (cut.Majority.Count == 0)
        {
            return null;
        }

        var first = TimeProvider.System.GetElapsedTime(begun, WritesSince(cut, begun).Min(call => call.Returned));
        return first <= WriteLimit ? first
            : throw new ScriptFailure($"{cut.Name}: the majority acknowledged its first write {ScriptRun.Seconds(first)} after the partition began");
    }

    private IEnumerable<Operation> WritesSince(Partition cut, long begun) =>
        Calls(cut.Majority).Where(call => !call.IsRead && call.Outcome == Linearizability.Outcome.Ok && call.Called > begun);

    /// <summary>
    /// Checks that the minority answered nothing. A completed write, a rejected compare-and-set or a linearizable read would
    /// prove that it decided without a majority.
    /// </summary>
    private int RequireSilence(Partition cut, long begun, long ended)
    {
        var from = begun + (long)(Bound.TotalSeconds * TimeProvider.System.TimestampFrequency);
        var asked = Calls(cut.Minority).Where(call => call.Called > from && call.Called < ended).ToList();
        var answered = asked.Where(call => call.Outcome != Linearizability.Outcome.Unknown && call.Returned < ended).ToList();
        if (answered.Count > 0)
        {
            throw new ScriptFailure($"{cut.Name}: the minority answered {answered.Count} calls, the first: {answered[0]}");
        }

        return asked.Count > 0 ? asked.Count : throw new ScriptFailure($"{cut.Name}: the minority received no calls, so its silence proves nothing");
    }

    // A client's name begins with the address of its node.
    private IEnumerable<Operation> Calls(IReadOnlyList<int> nodes)
    {
        var prefixes = nodes.Select(node => $"{load.Nodes[node]}").ToList();
        return load.Registers.History.Where(call => prefixes.Exists(prefix => call.Client.StartsWith(prefix, StringComparison.Ordinal)));
    }
}
