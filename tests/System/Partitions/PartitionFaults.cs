using System.Diagnostics;
using Orleans.Doozer.SystemTests.Network;
using Orleans.Doozer.SystemTests.Outages;
using Orleans.Doozer.SystemTests.Scripts;

namespace Orleans.Doozer.SystemTests.Partitions;

/// <summary>The faults of <c>silos partitions</c>. Each has a <see cref="GrainRound"/>, and heals one port late.</summary>
internal sealed class PartitionFaults(ScriptRun run, DrillCluster cluster)
{
    // This exceeds the allowed wait and a lock's validity.
    private static readonly TimeSpan Brief = TimeSpan.FromSeconds(12);

    // A dead silo whose register heals this late has time to reconnect to the store, and to reload its grains' state.
    private static readonly TimeSpan LateRegister = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MaxPortDelay = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan DialTime = TimeSpan.FromSeconds(1.5);
    private int _rounds;

    private int SiloPort => cluster.Lab.Addresses[0].Port + DrillApplication.SiloPortOffset;

    private int RegisterPort => cluster.Lab.Addresses[0].Port + DrillApplication.RegisterPortOffset;

    /// <summary>Returns an endless sequence in which every six faults are all different, in random order.</summary>
    public IEnumerable<DrillFault> Draw()
    {
        DrillFault[] faults =
        [
            new("isolate a silo until it is evicted", () => EvictAsync(Isolate, new(RegisterPort, LateRegister))),
            new("drop one direction of a silo's packets until it is evicted", () => EvictAsync(DropOneWay, DrawLatePort())),
            new("pause a silo until it is evicted", () => EvictAsync(Pause, DrawLatePort())),
            new("block the connections into the leader", BlockInboundAsync),
            new("block one of the leader's two connections to each follower", BlockDuplicatesAsync),
            new("cut one link between storage silos", CutLinkAsync),
        ];
        while (true)
        {
            foreach (var fault in run.Shuffle(faults))
            {
                yield return fault;
            }
        }
    }

    private static void Pause(GrainRound round)
    {
        round.Paused = Stopwatch.GetTimestamp();
        round.Victim.Node.Signal("STOP");
    }

    private static IEnumerable<string> CheckUnheard(DrillProcess dead, long since)
    {
        var attempts = dead.Events(DrillEventKind.WriteBegan).Where(write => write.Time < dead.Launched);
        var values = attempts.Where(write => write.Time > since).Select(write => write.Value).ToHashSet();
        var served = dead.Events(DrillEventKind.Write).Count(write => values.Contains(write.Value));
        if (served > 0)
        {
            yield return $"the store acknowledged {served} writes that {dead} began after it was declared dead";
        }
    }

    private void Isolate(GrainRound round) => cluster.Isolate(round.Victim);

    private void DropOneWay(GrainRound round) =>
        cluster.Lab.Cut(run.Shuffle([Inbound(round.Victim), Outbound(round.Victim)])[0]);

    private async Task<FaultScope> EvictAsync(Action<GrainRound> apply, LatePort late)
    {
        var silos = run.Shuffle(cluster.All);
        var victim = silos[0];
        var round = await BeginRoundAsync(victim, silos[1]);
        apply(round);
        round.Compete();
        await cluster.WaitUntilEvictedAsync(victim);
        await round.TakeOverAsync();
        var returned = Stopwatch.GetTimestamp();
        await HealAsync(round, [.. Inbound(victim), .. Outbound(victim)], late);
        var healed = Stopwatch.GetTimestamp();
        await cluster.UntilAsync(() => !victim.Node.IsRunning, $"{victim} reads its own death and exits");
        run.Print($"  {victim} had exited {ScriptRun.Since(healed)} after the last port healed");
        return new([victim]) { CheckAsync = async () => [.. CheckUnheard(victim, returned), .. await round.JudgeAsync()] };
    }

    private async Task<FaultScope> BlockInboundAsync()
    {
        var leader = await cluster.FindLeaderAsync();
        var round = await BeginRoundAsync(leader, run.Shuffle(cluster.All.Except([leader]))[0]);
        cluster.Lab.BlockPorts(Inbound(leader), [SiloPort, RegisterPort]);
        round.Compete();
        await Task.Delay(Brief, run.Stop);
        await HealAsync(round, Inbound(leader), DrawLatePort());
        return new([leader]) { CheckAsync = round.JudgeAsync };
    }

    // Two silos that lose their connection during a short cut both dial, and keep both new connections.
    private async Task<FaultScope> BlockDuplicatesAsync()
    {
        var leader = cluster.All.IndexOf(await cluster.FindLeaderAsync());
        foreach (var follower in cluster.Storage.Select(silo => cluster.All.IndexOf(silo)).Except([leader]))
        {
            cluster.Lab.Cut([(leader, follower), (follower, leader)]);
            cluster.Lab.ResetConnections(leader, follower);
            cluster.Lab.ResetConnections(follower, leader);
            await Task.Delay(DialTime, run.Stop);
            cluster.Heal();
            await Task.Delay(2 * DialTime, run.Stop);
        }

        return await BlockInboundAsync();
    }

    private async Task<FaultScope> CutLinkAsync()
    {
        var ends = run.Shuffle(cluster.Storage)[..2];
        var nodes = ends.ConvertAll(cluster.All.IndexOf);
        (int, int)[] link = [(nodes[0], nodes[1]), (nodes[1], nodes[0])];
        var round = await BeginRoundAsync(ends[0], ends[1]);
        cluster.Lab.Cut(link);
        round.Compete();
        await Task.Delay(Brief, run.Stop);
        await HealAsync(round, link, DrawLatePort());
        return new(ends) { CheckAsync = round.JudgeAsync };
    }

    private async Task<GrainRound> BeginRoundAsync(DrillProcess victim, DrillProcess survivor)
    {
        var round = new GrainRound(_rounds++, cluster, victim, survivor);
        await round.BeginAsync();
        run.Print($"  {victim} has the accounts, {survivor} competes for them, and {await cluster.FindLeaderAsync()} leads");
        return round;
    }

    private async Task HealAsync(GrainRound round, IReadOnlyList<(int, int)> connections, LatePort late)
    {
        run.Print($"  healing; port {late.Port} follows {ScriptRun.Seconds(late.Delay)} later");
        cluster.Lab.BlockPorts(connections, [late.Port]);
        cluster.Heal();
        if (round.Victim.Node.IsRunning)
        {
            round.Victim.Node.Signal("CONT");
        }

        await Task.Delay(late.Delay, run.Stop);
        cluster.Lab.UnblockPorts();
        round.EndWork();
    }

    private LatePort DrawLatePort() => new(run.Shuffle([SiloPort, RegisterPort])[0], run.Draw(MaxPortDelay));

    private IReadOnlyList<(int, int)> Inbound(DrillProcess silo) =>
        Partition.Deaf($"{silo}", cluster.All.IndexOf(silo), cluster.All.Count).Directions;

    private IReadOnlyList<(int, int)> Outbound(DrillProcess silo) =>
        Partition.Mute($"{silo}", cluster.All.IndexOf(silo), cluster.All.Count).Directions;

    private sealed record LatePort(int Port, TimeSpan Delay);
}
