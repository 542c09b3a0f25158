namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Checks that a fault does not disturb the <see cref="Calls"/> of a process that reaches a healthy majority.</summary>
internal static class Bystanders
{
    private static readonly TimeSpan MaxWait = Deadline.Of(5);

    public static Task WaitBrieflyAsync(DrillRun run)
    {
        // The victims that restored the majority are part of it.
        var round = run.Round;
        var callers = run.Cluster.All.FindAll(
            member => !round.Victims.Contains(member) || member.Process.ServingSince <= round.MajorityReturned);
        var waits = callers.ToDictionary(
            caller => caller, caller => Longest(caller, DrillEventKind.Write, DrillEventKind.Read, DrillEventKind.Change));
        var calls = callers.Max(caller => Longest(caller, DrillEventKind.Write, DrillEventKind.Read));
        run.Measure("longest wait", waits.Values.Max());
        run.Print($"  waits: {string.Join(", ", waits.Select(wait => $"{wait.Key} {DrillRun.Format(wait.Value)}"))}; "
            + $"without watches {DrillRun.Format(calls)}; "
            + $"for the CPU {DrillRun.Format(callers.Max(caller => Longest(caller, DrillEventKind.Tick)))}");
        foreach (var (caller, wait) in waits.Where(wait => wait.Value > MaxWait))
        {
            run.Report($"{caller} waited {DrillRun.Format(wait)} for a store that had a majority");
        }

        return Task.CompletedTask;

        TimeSpan Longest(Member caller, params DrillEventKind[] kinds) =>
            kinds.Max(kind => LongestWait(caller, kind, round.MajorityReturned ?? round.Began, round.Ended));
    }

    public static Task KeepLocksAndWatchesAsync(DrillRun run)
    {
        var round = run.Round;
        foreach (var member in run.Cluster.All.Except(round.Victims))
        {
            if (member.Events(DrillEventKind.LockLost, round.Began).Any(lost => lost.Began > (round.MajorityReturned ?? 0)))
            {
                run.Report($"{member} lost its lock while the store had a majority");
            }

            if (member.Events(DrillEventKind.WatchFailed, round.Began).FirstOrDefault() is { } failure)
            {
                run.Report($"the watch of {member} failed: {failure.Value}");
            }
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns the longest wait for a success in a period, including failed calls and a pending one.</summary>
    private static TimeSpan LongestWait(Member caller, DrillEventKind kind, long from, long until)
    {
        var successes = caller.Events(kind, from).Where(success => success.Time < until)
            .Select(success => TimeProvider.System.GetElapsedTime(from, success.Time)).ToList();
        var starts = successes.Select(success => success + CallLoad.Pause).Prepend(TimeSpan.Zero);
        return successes.Append(TimeProvider.System.GetElapsedTime(from, until)).Zip(starts, (end, start) => end - start).Max();
    }
}
