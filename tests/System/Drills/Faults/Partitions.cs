using System.Diagnostics;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The faults of <c>silos partitions</c>. Each directs the <see cref="Grains"/>, and heals one port late.</summary>
internal sealed class Partitions(Grains grains)
{
    private const int SiloPort = NetworkLab.Port + NodePorts.SiloOffset;
    private const int RegisterPort = NetworkLab.Port + NodePorts.RegisterOffset;
    private const double DialSeconds = 1.5;

    // This exceeds the allowed wait and a lock's validity.
    private static readonly Step Briefly = Hold.For(12);

    // A dead silo whose register heals this late has time to reconnect to the store, and to reload its grains' state.
    private static readonly LatePort LateRegister = new(RegisterPort, TimeSpan.FromSeconds(15));

    public Fault[] All =>
    [
        new("isolate a silo until it is evicted", run => EvictAsync(run, Inject.Isolate, LateRegister)),
        new("drop one direction of a silo's packets until it is evicted",
            run => EvictAsync(run, run.Pick([Inject.Deafen, Inject.Mute]), DrawLatePort(run))),
        new("pause a silo until it is evicted", run => EvictAsync(run, Inject.Pause, DrawLatePort(run))),
        new("block the connections into the leader", BlockInboundAsync),
        new("block one of the leader's two connections to each follower", BlockDuplicatesAsync),
        new("cut one link between storage silos", CutLinkAsync),
    ];

    private static LatePort DrawLatePort(DrillRun run) => new(run.Pick([SiloPort, RegisterPort]), run.Draw(8));

    private static void CheckUnheard(DrillRun run, Member dead, long since)
    {
        var attempts = dead.Events(DrillEventKind.WriteBegan, since).Select(write => write.Value).ToHashSet();
        var served = dead.Events(DrillEventKind.Write).Count(write => attempts.Contains(write.Value));
        if (served > 0)
        {
            run.Report($"the store acknowledged {served} writes that {dead} began after it was declared dead");
        }
    }

    private async Task EvictAsync(DrillRun run, Injection injection, LatePort late)
    {
        var silos = run.Shuffle(run.Cluster.Silos);
        var victim = silos[0];
        await grains.AssignAsync(victim, survivor: silos[1]);
        run.Round.Victims.Add(victim);
        if (injection == Inject.Pause)
        {
            grains.NotePause();
        }

        await injection.ApplyAsync(run, victim);
        grains.Compete();
        await Hold.UntilEvicted()(run);
        await grains.TakeOverAsync();
        var returned = Stopwatch.GetTimestamp();
        await HealAsync(run, run.Cluster.Around(victim), late, () => injection.Repair(run, victim));
        var took = await run.PollAsync(() => victim.HasExited, $"{victim} reads its own death and exits");
        run.Measure("exit after the last port healed", took);
        await victim.EndAsync();
        CheckUnheard(run, victim, returned);
        Recover.Restart(run, victim);
    }

    private async Task BlockInboundAsync(DrillRun run)
    {
        var leader = await Target.Leader(run);
        await grains.AssignAsync(leader, survivor: run.Pick(run.Cluster.Silos.Except([leader])));
        run.Round.Victims.Add(leader);
        run.Cluster.Network.BlockPorts(run.Cluster.Into(leader), [SiloPort, RegisterPort]);
        grains.Compete();
        await Briefly(run);
        await HealAsync(run, run.Cluster.Into(leader), DrawLatePort(run), run.Cluster.Network.Heal);
    }

    // Two silos that lose their connection during a short cut both dial, and keep both new connections.
    private async Task BlockDuplicatesAsync(DrillRun run)
    {
        var leader = await Target.Leader(run);
        var network = run.Cluster.Network;
        foreach (var link in run.Cluster.Storage.Except([leader]).Select(follower => run.Cluster.Between([leader], [follower])))
        {
            network.Cut(link);
            Array.ForEach(link, direction => network.ResetConnections(direction.From, direction.To));
            await Hold.For(DialSeconds)(run);
            network.Heal();
            await Hold.For(2 * DialSeconds)(run);
        }

        await BlockInboundAsync(run);
    }

    private async Task CutLinkAsync(DrillRun run)
    {
        var ends = run.Shuffle(run.Cluster.Storage)[..2];
        var link = run.Cluster.Between([ends[0]], [ends[1]]);
        await grains.AssignAsync(ends[0], survivor: ends[1]);
        run.Round.Victims.AddRange(ends);
        run.Cluster.Network.Cut(link);
        grains.Compete();
        await Briefly(run);
        await HealAsync(run, link, DrawLatePort(run), run.Cluster.Network.Heal);
    }

    private async Task HealAsync(DrillRun run, (int, int)[] connections, LatePort late, Action repair)
    {
        run.Print($"  healing; port {late.Port} follows {DrillRun.Format(late.Delay)} later");
        run.Cluster.Network.BlockPorts(connections, [late.Port]);
        repair();
        await Task.Delay(late.Delay, run.Stop);
        run.Cluster.Network.UnblockPorts();
        grains.EndWork();
    }

    private sealed record LatePort(int Port, TimeSpan Delay);
}
