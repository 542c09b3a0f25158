using System.Diagnostics;
using Orleans.Doozer.Linearizability;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The faults of <c>cuts</c>. Each checks which side makes progress, and that the cluster heals itself.</summary>
/// <param name="registers">The load, whose history shows which nodes answered.</param>
/// <param name="hold">The minimum duration of a cut.</param>
internal sealed class Cuts(Registers registers, TimeSpan hold)
{
    private static readonly TimeSpan DeadLimit = Deadline.Of(10);
    private static readonly TimeSpan WriteLimit = Deadline.Of(5);
    private static readonly TimeSpan HealLimit = Deadline.Of(30);

    // This margin exceeds the delay of an in-flight packet plus a descheduled thread on a busy machine.
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(200);

    public Fault[] All =>
    [
        CutOff("follower-off", Target.Follower, Links.Around), CutOff("leader-off", Target.Leader, Links.Around),
        CutOff("leader-deaf", Target.Leader, Links.Into), CutOff("leader-mute", Target.Leader, Links.OutOf),
        CutOff("follower-deaf", Target.Follower, Links.Into), CutOff("follower-mute", Target.Follower, Links.OutOf),
        new("split", SplitAsync),
    ];

    private static async Task RecoverAsync(DrillRun run)
    {
        if (!run.Cluster.HasSilos)
        {
            // A doozerd that was declared dead still responds until it reads its own status, and only then restarts.
            await run.PollAsync(() => run.Cluster.HasExactMembersAsync(run.Round.Victims), "all silos are active", HealLimit);
        }

        await Recover.Within(HealLimit)(run);
    }

    private static async Task WaitForWritesAsync(DrillRun run)
    {
        var times = await Task.WhenAll(run.Cluster.Storage.Select(
            node => Files.WaitForWriteAsync(run, node, $"/healed/{node}", TimeSpan.FromSeconds(1), run.LimitOf(HealLimit))));
        run.Measure("write on every node after healing", times.Max());
    }

    private Fault CutOff(string name, MemberChoice target, Func<DrillCluster, Member, (int, int)[]> links) =>
        new(name, async run =>
        {
            var victim = await target(run);
            run.Round.Victims.Add(victim);
            await CutAsync(run, links(run.Cluster, victim), [victim]);
        });

    /// <summary>Splits the storage nodes into the largest minorities, such as 2-2-1. Routing silos join the first.</summary>
    private Task SplitAsync(DrillRun run)
    {
        var nodes = run.Cluster.Storage;
        var groups = run.Shuffle(nodes).Chunk(nodes.Count / 2).Skip(1);
        return CutAsync(run, [.. groups.SelectMany(group => run.Cluster.Between(group, run.Cluster.All.Except(group)))], nodes);
    }

    private async Task CutAsync(DrillRun run, (int From, int To)[] links, List<Member> minority)
    {
        var network = run.Cluster.Network;
        network.Cut(links);
        var begun = Stopwatch.GetTimestamp();
        Require.That(!network.CanConnect(links[0].From, links[0].To), $"the link {links[0]} is not cut: a connection succeeded");
        if (run.Cluster.Storage.Except(minority).ToList() is [_, ..] majority)
        {
            await Hold.UntilEvicted(DeadLimit - Stopwatch.GetElapsedTime(begun))(run);
            await RequireWriteAsync(run, majority, begun);
        }

        await Hold.For(Math.Max(0, (hold - Stopwatch.GetElapsedTime(begun)).TotalSeconds))(run);
        var ended = Stopwatch.GetTimestamp();
        network.Heal();
        await Task.WhenAll(WaitForWritesAsync(run), RecoverAsync(run));
        run.Measure("agreement after healing", Stopwatch.GetElapsedTime(ended));

        // A completed write, a rejected compare-and-set or a linearizable read would be a decision without a majority.
        var asked = registers.CallsAt(minority)
            .Where(call => Stopwatch.GetElapsedTime(begun, call.Called) > Margin && call.Called < ended).ToList();
        var answered = asked.FindAll(call => call.Outcome != Linearizability.Outcome.Unknown && call.Returned < ended);
        Require.That(answered.Count == 0, $"the minority answered {answered.Count} calls, such as {answered.FirstOrDefault()}");
        Require.That(asked.Count > 0, "the minority received no calls, so its silence proves nothing");
    }

    private async Task RequireWriteAsync(DrillRun run, List<Member> majority, long begun)
    {
        // The majority must acknowledge a write during the partition, however long a busy machine takes.
        await run.UntilAsync(() => Writes().Any(), "the majority acknowledges a write", WriteLimit);
        var first = Stopwatch.GetElapsedTime(begun, Writes().Min(call => call.Returned));
        run.Measure("first write of the majority", first);
        Require.That(first <= WriteLimit, $"the majority acknowledged its first write {DrillRun.Format(first)} after the cut");

        IEnumerable<Operation> Writes() => registers.CallsAt(majority)
            .Where(call => call is { IsRead: false, Outcome: Linearizability.Outcome.Ok } && call.Called > begun);
    }
}
