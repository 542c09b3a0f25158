using System.Collections.Concurrent;
using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Schedules many jobs for the same moment in three processes. Each must run once, and the processes should rarely contend for
/// the same job.
/// </summary>
internal sealed class Midnight(ScriptRun run, DoozerdCluster cluster, int jobs)
{
    private const int Processes = 3;

    // The processes have this long to start and register their jobs.
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(20);
    private readonly ConcurrentQueue<(string Job, Process By, DateTimeOffset Time)> _runs = [];
    private int _refused;

    public static Task<int> RunAsync(ClusterPlan plan, int jobs, CancellationToken stop) => ScriptRun.RunAsync(
        run => run.WithClusterAsync(plan, cluster => new Midnight(run, cluster, jobs).RunAsync()), stop);

    private async Task<string> RunAsync()
    {
        var midnight = DateTimeOffset.UtcNow + Start + TimeSpan.FromMinutes(1);
        midnight = midnight.AddTicks(-(midnight.Ticks % TimeSpan.TicksPerMinute));
        using var processes = new FaultTargets(["runner", "--uri", cluster.Uri, "--jobs", $"{jobs}", "--cron", ScriptRun.Text($"{midnight.Minute} {midnight.Hour} * * *")], Read);
        for (var i = 0; i < Processes; i++)
        {
            processes.Start();
        }

        run.Print(ScriptRun.Text($"{jobs} jobs are due at {midnight:T}"));
        await Wait.UntilAsync(
            () => Task.FromResult(_runs.DistinctBy(each => each.Job).Count() == jobs),
            "every job has run", TimeSpan.FromMinutes(4), run.Stop);

        // A duplicate run would start within this delay.
        await Task.Delay(TimeSpan.FromSeconds(5), run.Stop);
        if (_runs.Count > jobs || _refused * 10 > jobs)
        {
            throw new ScriptFailure(ScriptRun.Text($"{_runs.Count} runs of {jobs} jobs, and {_refused} times another process was faster"));
        }

        var shares = string.Join(", ", _runs.GroupBy(each => each.By).Select(each => each.Count()));
        return ScriptRun.Text(
            $"{jobs} jobs ran once each, the last began {ScriptRun.Seconds(_runs.Max(each => each.Time) - midnight)} after midnight; {_refused} times another process was faster; by process: {shares}");
    }

    private void Read(Process process, string line)
    {
        if (line.StartsWith("began ", StringComparison.Ordinal))
        {
            _runs.Enqueue((line.Split(' ')[^1], process, DateTimeOffset.UtcNow));
        }
        else if (line.Contains(JobRunner.Refused, StringComparison.Ordinal))
        {
            Interlocked.Increment(ref _refused);
        }
    }
}
