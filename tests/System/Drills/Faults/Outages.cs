using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The faults of <c>silos outages</c>.</summary>
internal static class Outages
{
    // This exceeds the allowed wait and a lock's validity, but ends before Orleans evicts an unresponsive silo.
    private static readonly Step Briefly = Hold.For(9);

    // Within this time, Orleans queues votes against the silos that do not answer.
    private static readonly Step UntilVotesAreQueued = Hold.For(30);
    private static readonly Fault PauseMajority = new("pause two storage silos", PauseMajorityAsync);

    public static Fault[] All { get; } =
    [
        new("kill the leader until it is evicted", Inject.Kill, Target.Leader, Hold.UntilEvicted()),
        new("kill and restart a storage silo", Inject.Kill, Target.Any(Role.Storage)),
        new("kill and restart a routing silo", Inject.Kill, Target.Any(Role.Routing)),
        new("stop and restart a storage silo", Inject.Stop, Target.Any(Role.Storage)),
        new("pause the leader briefly", Inject.Pause, Target.Leader, Briefly),
        new("pause the oldest storage silo until it is evicted", Inject.Pause, Target.Oldest, Hold.UntilEvicted()),
        new("pause a routing silo briefly", Inject.Pause, Target.Any(Role.Routing), Briefly),
        new("isolate the leader until it is evicted", Inject.Isolate, Target.Leader, Hold.UntilEvicted()),
        new("isolate the oldest storage silo briefly", Inject.Isolate, Target.Oldest, Briefly),
        new("kill two storage silos", run => KillMajorityAsync(run, 2)),
        new("kill all storage silos", run => KillMajorityAsync(run, 3)),
        PauseMajority,
    ];

    /// <summary>Shuffles the faults. Queued votes can arrive a minute late, so four follow the pause of the majority.</summary>
    public static IEnumerable<Fault> Shuffle(DrillRun run, IReadOnlyList<Fault> faults)
    {
        var pass = run.Shuffle(faults);
        if (pass.Remove(PauseMajority))
        {
            pass.Insert(run.Random.Next(Math.Max(1, pass.Count - 3)), PauseMajority);
        }

        return pass;
    }

    // One victim stays down at first, so the others must join despite its row.
    private static async Task KillMajorityAsync(DrillRun run, int count)
    {
        var victims = run.Shuffle(run.Cluster.Storage)[..count];
        var returning = victims[1..];
        var keepDown = Inject.Kill with { Repair = (_, _) => { } };
        await Fault.InjectAsync(run, Briefly, [(keepDown, victims[0]), .. returning.Select(silo => (Inject.Kill, silo))]);
        await run.PollAsync(() => returning.TrueForAll(silo => silo.Process.ServingSince is not null), "a majority has started");
        var returned = returning.Max(silo => silo.Process.ServingSince)!.Value;
        run.Round.MajorityReturned = returned;

        // The majority must serve without that victim, whose startup would also take the shared CPU from the election.
        var callers = run.Cluster.All.FindAll(member => member.IsRunning);
        await run.PollAsync(
            () => callers.TrueForAll(caller => caller.HasExited || caller.Events(DrillEventKind.Change, returned).Any()),
            "the majority serves");
        victims[0].Start();
    }

    // No vote can be recorded during this pause, and all silos are healthy after it, so it has no victims.
    private static async Task PauseMajorityAsync(DrillRun run)
    {
        var paused = run.Shuffle(run.Cluster.Storage)[..2];
        await Fault.InjectAsync(run, UntilVotesAreQueued, [.. paused.Select(silo => (Inject.Pause, silo))]);
        run.Round.Victims.Clear();
        run.Round.MajorityReturned = Stopwatch.GetTimestamp();
    }
}
