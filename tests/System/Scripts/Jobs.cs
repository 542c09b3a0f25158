using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Runs a job every second while its processes and the nodes are killed and frozen. Each second must belong to one run, and a run
/// may be repeated only after a fault in its process or in the cluster.
/// </summary>
internal sealed class Jobs(ScriptRun run, DoozerdCluster cluster)
{
    private const int Processes = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestFreeze = TimeSpan.FromSeconds(20);
    private readonly ConcurrentDictionary<long, Run> _runs = [];
    private readonly List<(long Since, long Until)> _outages = [];

    public static Task<int> RunAsync(ClusterPlan plan, TimeSpan time, int? seed, CancellationToken stop) => ScriptRun.RunAsync(
        seed, run => run.WithClusterAsync(plan, cluster => new Jobs(run, cluster).RunAsync(time)), stop);

    private async Task<string> RunAsync(TimeSpan time)
    {
        using var victims = new FaultTargets(["runner", "--uri", cluster.Uri], Read);
        for (var i = 0; i < Processes; i++)
        {
            victims.Start();
        }

        await Wait.UntilAsync(() => Task.FromResult(!_runs.IsEmpty), "a process runs the job");
        var start = Stopwatch.GetTimestamp();
        for (var round = 0; Stopwatch.GetElapsedTime(start) < time; round++)
        {
            await Task.Delay(run.Draw(Pause), run.Stop);
            var what = await DisturbAsync(victims, round);
            var before = _runs.Count;
            await Wait.UntilAsync(() => Task.FromResult(_runs.Count > before), $"a process runs the job after: {what}", TimeSpan.FromSeconds(60));
            run.Print($"{what}; {Check(victims)}");
        }

        return Check(victims);
    }

    private async Task<string> DisturbAsync(FaultTargets victims, int round)
    {
        var (victim, node, since) = (round % Processes, cluster.Nodes[round / 4 % cluster.Nodes.Count], Stopwatch.GetTimestamp());
        switch (round % 4)
        {
            case 0:
                await victims.KillAsync(victim);
                return "a process killed";
            case 1:
                await victims.FreezeAsync(victim, run.Draw(LongestFreeze), run.Stop);
                return "a process frozen";
            case 2:
                node.Signal("STOP");
                await Task.Delay(run.Draw(LongestFreeze), run.Stop);
                node.Signal("CONT");
                _outages.Add((since, Stopwatch.GetTimestamp()));
                return "a node frozen";
            default:
                await node.KillAsync();
                await node.StartAsync();
                _outages.Add((since, Stopwatch.GetTimestamp()));
                return "a node killed";
        }
    }

    /// <summary>Checks all runs except the latest, which may not have been reported yet.</summary>
    private string Check(FaultTargets victims)
    {
        var runs = _runs.OrderBy(each => each.Key).Select(each => each.Value).SkipLast(Processes).ToList();
        var (repeated, counted) = (0, 0L);
        for (var i = 1; i < runs.Count; i++)
        {
            var (last, next) = (runs[i - 1], runs[i]);
            if (next.First == last.First && next.Due == last.Due)
            {
                repeated++;
                var until = next.Began;
                if (next.Attempt <= last.Attempt || !(victims.HadFault(last.By, last.Began, until) || _outages.Exists(outage => outage.Since <= until && outage.Until >= last.Began)))
                {
                    throw new ScriptFailure($"the run of {next.Due} was repeated, although no fault affected the first attempt: {last}, {next}");
                }
            }
            else if (next.First != last.Due + 1 || next.Due - next.First + 1 != next.Count)
            {
                throw new ScriptFailure($"some due times belong to no run, or to two: {last}, {next}");
            }
            else
            {
                counted += next.Count;
            }
        }

        var shares = string.Join(", ", runs.GroupBy(each => each.By).Select(each => each.Count()));
        return $"{runs.Count} runs stand for {counted} seconds, each once; {repeated} were done again; by process: {shares}";
    }

    private void Read(Process process, string line)
    {
        if (line.Split(' ') is [var what, .. var rest] && what is "began"
            && rest.Select(word => long.Parse(word, CultureInfo.InvariantCulture)).ToArray()
                is [var token, var first, var due, var count, var attempt, var time, _])
        {
            _runs[token] = new(process, first, due, count, attempt, time);
        }
    }

    private sealed record Run(Process By, long First, long Due, long Count, long Attempt, long Began);
}
