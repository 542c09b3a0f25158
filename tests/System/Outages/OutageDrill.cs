using System.Diagnostics;
using Orleans.Doozer.Linearizability;
using Orleans.Doozer.SystemTests.Network;
using Orleans.Doozer.SystemTests.Partitions;
using Orleans.Doozer.SystemTests.Scripts;

namespace Orleans.Doozer.SystemTests.Outages;

/// <summary>
/// Applies one fault after another to an application's silos, without a reset between them. A process that can reach a healthy
/// majority must not wait long, lose its lock or its watch, or be declared dead. The history must be linearizable.
/// </summary>
internal sealed class OutageDrill(ScriptRun run, DrillCluster cluster)
{
    private static readonly TimeSpan MaxWait = Deadline.Of(5);
    private static readonly (string, DrillRole)[] Silos =
        [("s1", DrillRole.Storage), ("s2", DrillRole.Storage), ("s3", DrillRole.Storage), ("r1", DrillRole.Routing)];

    private readonly List<TimeSpan> _waits = [];
    private int _violations;

    /// <summary>Runs the <see cref="DrillFaults"/>, with a second routing silo and an Orleans client.</summary>
    public static Task<int> RunAsync(int faults, int? seed, CancellationToken stop) => RunAsync(
        root => new(root, [.. Silos, ("r2", DrillRole.Routing), ("c1", DrillRole.Client)], runsGrains: false, stop),
        (run, cluster) => new DrillFaults(run, cluster).Draw().Take(faults), seed, stop);

    /// <summary>Runs the <see cref="PartitionFaults"/>, which also judge the application's grains.</summary>
    public static Task<int> RunPartitionsAsync(int faults, int? seed, CancellationToken stop) => RunAsync(
        root => new(root, Silos, runsGrains: true, stop),
        (run, cluster) => new PartitionFaults(run, cluster).Draw().Take(faults), seed, stop);

    private static Task<int> RunAsync(
        Func<string, DrillCluster> createCluster, Func<ScriptRun, DrillCluster, IEnumerable<DrillFault>> drawFaults, int? seed,
        CancellationToken stop) => ScriptRun.RunAsync(
        seed,
        async run =>
        {
            var root = Directory.CreateTempSubdirectory("doozer-outages-").FullName;
            run.Print($"logs and data are in {root}, and are kept after a failure");
            string summary;
            try
            {
                await using var cluster = createCluster(root);
                summary = await new OutageDrill(run, cluster).ApplyAsync(drawFaults(run, cluster));
            }
            catch (NoNetworkException exception)
            {
                throw new ScriptFailure(exception.Message);
            }

            Directory.Delete(root, recursive: true);
            return summary;
        },
        stop);

    private static IEnumerable<Operation> HistoryOf(DrillProcess process)
    {
        var acknowledged = process.Events(DrillEventKind.Write).ToDictionary(write => write.Value!, write => write.Time);
        foreach (var write in process.Events(DrillEventKind.WriteBegan))
        {
            var isAcknowledged = acknowledged.TryGetValue(write.Value!, out var returned);
            var outcome = isAcknowledged ? Linearizability.Outcome.Ok : Linearizability.Outcome.Unknown;
            yield return Operation.Write(write.Path, write.Value, outcome, write.Time, returned, $"{process}");
        }

        foreach (var read in process.Events(DrillEventKind.Read))
        {
            yield return Operation.Read(read.Path, read.Value, read.Began, read.Time, $"{process}");
        }
    }

    private async Task<string> ApplyAsync(IEnumerable<DrillFault> faults)
    {
        await cluster.StartAsync();
        var began = Stopwatch.GetTimestamp();
        foreach (var fault in faults)
        {
            run.Print(ScriptRun.Text($"{fault.Name} (at {TimeProvider.System.GetLocalNow():HH:mm:ss.f})"));
            var scope = await fault.ApplyAsync();
            var repaired = Stopwatch.GetTimestamp();
            await cluster.RecoverAsync();
            run.Print($"  victims: [{string.Join(", ", scope.Victims)}]; recovered {ScriptRun.Since(repaired)} after the repair");
            (await scope.CheckAsync()).ForEach(Report);
            var recovered = Stopwatch.GetTimestamp();
            CheckWaits(scope, began, recovered);
            CheckLosses(scope, began);
            began = recovered;
        }

        await Task.WhenAll(cluster.All.Select(process => process.Node.KillAsync()));
        var history = cluster.All.SelectMany(HistoryOf).ToList();
        var result = LinearizabilityChecker.Check(history);
        if (result.Verdict != Verdict.Linearizable)
        {
            Report($"the history is not linearizable: {result.Explanation}");
        }

        var summary = $"{_waits.Count} faults, {history.Count} operations; "
            + $"the longest wait in each fault: {ScriptRun.Summary(_waits)}";
        return _violations == 0 ? summary : throw new ScriptFailure($"{_violations} violations in {summary}");
    }

    private void CheckWaits(FaultScope scope, long began, long recovered)
    {
        // The victims that restored the majority are part of it.
        var callers = cluster.All.FindAll(
            process => !scope.Victims.Contains(process) || process.Started?.Time <= scope.MajorityReturned);
        var waits = callers.ToDictionary(
            caller => caller, caller => Longest(caller, DrillEventKind.Write, DrillEventKind.Read, DrillEventKind.Change));
        var calls = callers.Max(caller => Longest(caller, DrillEventKind.Write, DrillEventKind.Read));
        _waits.Add(waits.Values.Max());
        run.Print($"  waits: {string.Join(", ", waits.Select(wait => $"{wait.Key} {ScriptRun.Seconds(wait.Value)}"))}; "
            + $"without watches {ScriptRun.Seconds(calls)}; "
            + $"for the CPU {ScriptRun.Seconds(callers.Max(caller => Longest(caller, DrillEventKind.Tick)))}");
        foreach (var (caller, wait) in waits.Where(wait => wait.Value > MaxWait))
        {
            Report($"{caller} waited {ScriptRun.Seconds(wait)} for a store that had a majority");
        }

        TimeSpan Longest(DrillProcess caller, params DrillEventKind[] kinds) =>
            kinds.Max(kind => caller.LongestWait(kind, scope.MajorityReturned ?? began, recovered));
    }

    private void CheckLosses(FaultScope scope, long began)
    {
        foreach (var process in cluster.All.Except(scope.Victims))
        {
            // The recovery waits until every process is a member, so a silo that was declared dead has been restarted.
            if (process.Launched > began)
            {
                Report($"{process} was declared dead or exited");
            }

            if (process.Events(DrillEventKind.LockLost, began).Any(lost => lost.Began > (scope.MajorityReturned ?? 0)))
            {
                Report($"{process} lost its lock while the store had a majority");
            }

            if (process.Events(DrillEventKind.WatchFailed, began).FirstOrDefault() is { } failure)
            {
                Report($"the watch of {process} failed: {failure.Value}");
            }
        }
    }

    // The drill continues, so that one run shows all violations.
    private void Report(string violation)
    {
        _violations++;
        run.Print($"  VIOLATION: {violation}");
    }
}
