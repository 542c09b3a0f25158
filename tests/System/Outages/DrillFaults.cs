using System.Diagnostics;
using Orleans.Doozer.SystemTests.Scripts;

namespace Orleans.Doozer.SystemTests.Outages;

/// <summary>The effects that a fault excuses.</summary>
/// <param name="Victims">The processes that may wait, lose their locks and be declared dead.</param>
/// <param name="MajorityReturned">The end of the outage, if the fault cost the store its majority.</param>
internal sealed record FaultScope(List<DrillProcess> Victims, long? MajorityReturned = null)
{
    /// <summary>Gets the fault's own check, which runs after the recovery and returns the violations.</summary>
    public Func<Task<List<string>>> CheckAsync { get; init; } = () => Task.FromResult<List<string>>([]);
}

/// <summary>A fault, with the function that applies and repairs it.</summary>
internal sealed record DrillFault(string Name, Func<Task<FaultScope>> ApplyAsync);

/// <summary>Defines the faults of <see cref="OutageDrill"/>.</summary>
internal sealed class DrillFaults(ScriptRun run, DrillCluster cluster)
{
    // This exceeds the allowed wait and a lock's validity, but ends before Orleans evicts an unresponsive silo.
    private static readonly TimeSpan Brief = TimeSpan.FromSeconds(9);

    // Within this time, Orleans queues votes against the silos that do not answer.
    private static readonly TimeSpan UntilVotesAreQueued = TimeSpan.FromSeconds(30);

    // Routes that never move collect on the storage silo that has run the longest.
    private DrillProcess Oldest => cluster.Storage.MinBy(silo => silo.Launched)!;

    /// <summary>Returns an endless sequence in which each round has every fault once, in random order.</summary>
    public IEnumerable<DrillFault> Draw()
    {
        DrillFault[] faults =
        [
            new("kill the leader until it is evicted", async () => await KillAsync(await cluster.FindLeaderAsync(), evicts: true)),
            new("kill and restart a storage silo", () => KillAsync(Any(DrillRole.Storage), evicts: false)),
            new("kill and restart a routing silo", () => KillAsync(Any(DrillRole.Routing), evicts: false)),
            new("stop and restart a storage silo", () => StopAsync(Any(DrillRole.Storage))),
            new("pause the leader briefly", async () => await PauseAsync(await cluster.FindLeaderAsync(), evicts: false)),
            new("pause the oldest storage silo until it is evicted", () => PauseAsync(Oldest, evicts: true)),
            new("pause a routing silo briefly", () => PauseAsync(Any(DrillRole.Routing), evicts: false)),
            new("isolate the leader until it is evicted", async () => await IsolateAsync(await cluster.FindLeaderAsync(), evicts: true)),
            new("isolate the oldest storage silo briefly", () => IsolateAsync(Oldest, evicts: false)),
            new("kill two storage silos", () => KillMajorityAsync(2)),
            new("kill all storage silos", () => KillMajorityAsync(3)),
        ];
        while (true)
        {
            // Queued votes can arrive a minute late, so several other faults must follow this one.
            var round = run.Shuffle(faults);
            round.Insert(run.Random.Next(round.Count - 3), new("pause two storage silos", PauseMajorityAsync));
            foreach (var fault in round)
            {
                yield return fault;
            }
        }
    }

    private static async Task<FaultScope> StopAsync(DrillProcess victim)
    {
        var code = await victim.Node.StopAsync();
        return code == 0 ? new([victim]) : throw new ScriptFailure($"{victim} exited with {code} after SIGTERM");
    }

    private DrillProcess Any(DrillRole role) => run.Shuffle(cluster.All.Where(process => process.Role == role))[0];

    private Task HoldAsync(DrillProcess victim, bool evicts) =>
        evicts ? cluster.WaitUntilEvictedAsync(victim) : Task.Delay(Brief, run.Stop);

    private async Task<FaultScope> KillAsync(DrillProcess victim, bool evicts)
    {
        await victim.Node.KillAsync();
        if (evicts)
        {
            await cluster.WaitUntilEvictedAsync(victim);
        }

        return new([victim]);
    }

    private async Task<FaultScope> PauseAsync(DrillProcess victim, bool evicts)
    {
        victim.Node.Signal("STOP");
        await HoldAsync(victim, evicts);
        victim.Node.Signal("CONT");
        return new([victim]);
    }

    private async Task<FaultScope> IsolateAsync(DrillProcess victim, bool evicts)
    {
        cluster.Isolate(victim);
        await HoldAsync(victim, evicts);
        cluster.Heal();
        return new([victim]);
    }

    // One victim stays down at first, so the others must join despite its row.
    private async Task<FaultScope> KillMajorityAsync(int count)
    {
        var victims = run.Shuffle(cluster.Storage)[..count];
        await Task.WhenAll(victims.Select(victim => victim.Node.KillAsync()));
        await Task.Delay(Brief, run.Stop);
        var returning = victims[1..];
        await cluster.StartAsync(returning);
        return new(victims, returning.Max(victim => victim.Started!.Time));
    }

    // No vote can be recorded during this pause, and all silos are healthy after it, so it has no victims.
    private async Task<FaultScope> PauseMajorityAsync()
    {
        var paused = run.Shuffle(cluster.Storage)[..2];
        paused.ForEach(silo => silo.Node.Signal("STOP"));
        await Task.Delay(UntilVotesAreQueued, run.Stop);
        paused.ForEach(silo => silo.Node.Signal("CONT"));
        return new([], Stopwatch.GetTimestamp());
    }
}
