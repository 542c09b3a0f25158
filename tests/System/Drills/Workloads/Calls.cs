using System.Diagnostics;
using Orleans.Doozer.Linearizability;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Runs the <see cref="CallLoad"/> in the routing silos, if any. It must resume, and be linearizable.</summary>
internal sealed class Calls : Workload
{
    private static readonly DrillEventKind[] Successes = [DrillEventKind.Write, DrillEventKind.Read, DrillEventKind.Change];
    private List<Member> _callers = [];

    /// <summary>Gets whether the storage silos and the Orleans clients call too.</summary>
    public bool IsEverywhere { get; init; }

    /// <summary>Gets whether the faults may lose acknowledged writes, so that the calls only have to resume.</summary>
    public bool MayLoseWrites { get; init; }

    public override bool HasResumed(long since) => _callers.TrueForAll(caller =>
        caller.IsRunning && HoldsLock(caller)
        && Successes.All(kind => caller.Events(kind, Math.Max(since, caller.Launched)).Any()));

    public override Task CheckRoundAsync() => Run.UntilAsync(() => HasResumed(Run.Round.Repaired), "the calls resume");

    public override async Task<string> FinishAsync()
    {
        await Run.UntilAsync(() => HasResumed(since: 0), "each caller has written, read, watched and locked");
        if (MayLoseWrites)
        {
            return "the calls of the application resumed";
        }

        // After these ticks, the start of every write that an earlier read can have seen has arrived.
        var end = Stopwatch.GetTimestamp();
        await Run.PollAsync(() => _callers.TrueForAll(caller => caller.Events(DrillEventKind.Tick, end).Any()), "all tick");
        List<Operation> history = [.. _callers.SelectMany(caller => HistoryOf(caller, end))];
        Judge.RequireLinearizable(history);
        return $"{history.Count} calls of the application linearizable";
    }

    protected override bool Prepare()
    {
        _callers = Cluster.All.FindAll(member => IsEverywhere || member.Role == Role.Routing);
        string[] names = [.. _callers.Select(caller => caller.Plan.Name)];
        foreach (var caller in _callers)
        {
            caller.Plan = caller.Plan with { Loads = caller.Plan.Loads | Loads.Calls, Callers = names };

            // Under this light load, recompilation would be most of the work of six processes on two cores.
            caller.Variables["DOTNET_TC_CallCountThreshold"] = "FFFF";
        }

        return _callers.Count > 0;
    }

    private static bool HoldsLock(Member caller) => caller.Events(DrillEventKind.LockAcquired, caller.Launched).Count()
        > caller.Events(DrillEventKind.LockLost, caller.Launched).Count();

    private static IEnumerable<Operation> HistoryOf(Member caller, long end)
    {
        var acknowledged = caller.Events(DrillEventKind.Write).ToDictionary(write => write.Value!, write => write.Time);
        foreach (var write in caller.Events(DrillEventKind.WriteBegan))
        {
            var isAcknowledged = acknowledged.TryGetValue(write.Value!, out var returned);
            var outcome = isAcknowledged ? Linearizability.Outcome.Ok : Linearizability.Outcome.Unknown;
            yield return Operation.Write(write.Path, write.Value, outcome, write.Time, returned, $"{caller}");
        }

        foreach (var read in caller.Events(DrillEventKind.Read).Where(read => read.Time < end))
        {
            yield return Operation.Read(read.Path, read.Value, read.Began, read.Time, $"{caller}");
        }
    }
}
