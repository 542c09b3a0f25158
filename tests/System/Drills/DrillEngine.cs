using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Starts a drill's cluster and workloads. Each round then applies a fault, awaits the recovery, and checks.</summary>
internal sealed class DrillEngine(Drill drill, DrillRun run)
{
    private const int Failed = 1;
    private const int Interrupted = 2;

    /// <summary>Runs a drill. The logs and data are kept after a failure.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(Drill drill, Action<string> output, CancellationToken stop)
    {
        var start = Stopwatch.GetTimestamp();
        var seed = drill.Seed ?? Random.Shared.Next();
        var random = new Random(seed);
        var hosts = HostChoice.Choose(drill, random);
        Print($"to repeat the random choices: --seed {seed} --host {HostChoice.Format(hosts)}");
        string summary;
        try
        {
            await using var cluster = new DrillCluster(drill.Setup, hosts) { IsKept = true };
            await using var run = new DrillRun(cluster, random, Print, stop);
            try
            {
                summary = await new DrillEngine(drill, run).RunAsync();
                cluster.IsKept = false;
            }
            catch (Exception) when (stop.IsCancellationRequested)
            {
                cluster.IsKept = false;
                Print("interrupted");
                return Interrupted;
            }
            catch (Exception exception)
            {
                // A process that has exited is the likely cause of a timeout.
                var failure = exception is DrillFailure or TimeoutException ? exception.Message : $"{exception}";
                Print($"FAILED: {string.Join("; ", cluster.FindCrashes().Prepend(failure).Distinct())}");
                Print($"the logs and data are kept in {cluster.Root}");
                return Failed;
            }
        }
        catch (Exception exception) when (exception is NoNetworkException or MissingNativeCodeException)
        {
            Print($"FAILED: {exception.Message}");
            return Failed;
        }

        Print($"OK: {summary}");
        return drill.Next is null ? 0 : await RunAsync(drill.Next with { Seed = seed }, output, stop);

        void Print(string line) => output($"{Stopwatch.GetElapsedTime(start).TotalSeconds,7:0.0} s  {line}");
    }

    private async Task<string> RunAsync()
    {
        run.Workloads.AddRange(drill.Workloads.Where(workload => workload.Attach(run)));
        await drill.Start(run);
        await ForEachAsync(run.Workloads, workload => workload.StartAsync());
        run.Round.Ended = Stopwatch.GetTimestamp();
        run.Print($"started; the logs are in {run.Cluster.Root}");
        foreach (var fault in ListFaults())
        {
            await RunRoundAsync(fault);
        }

        List<string> summary = [$"rounds: {run.Rounds.Count}"];
        await ForEachAsync(run.Workloads, async workload => summary.Add(await workload.FinishAsync()));
        await ForEachAsync(drill.FinalChecks, check => check(run));
        run.Cluster.RequireRunning();
        summary.AddRange(run.DescribeTimes());
        Require.That(run.Violations == 0, $"{run.Violations} violations in {string.Join("; ", summary)}");
        return string.Join("; ", summary);
    }

    private async Task RunRoundAsync(Fault fault)
    {
        var round = run.BeginRound();
        await ForEachAsync(run.Workloads, workload => workload.BeginRoundAsync());
        await drill.Rest(run);
        run.Cluster.RequireRunning();

        run.Print($"round {round.Number + 1}: {fault.Name} (at {TimeProvider.System.GetLocalNow():HH:mm:ss.f})");
        round.Injected = Stopwatch.GetTimestamp();
        await fault.ApplyAsync(run);
        round.Repaired = Stopwatch.GetTimestamp();
        await drill.Recovery(run);
        round.Recovered = Stopwatch.GetTimestamp();
        if (round.Victims.Count > 0)
        {
            run.Measure("recovery after the repair", Stopwatch.GetElapsedTime(round.Repaired));
        }

        await ForEachAsync(run.Workloads, workload => workload.CheckRoundAsync());
        round.Ended = Stopwatch.GetTimestamp();
        await ForEachAsync(drill.Checks, check => check(run));
        run.Cluster.RequireRunning();
    }

    private IEnumerable<Fault> ListFaults()
    {
        var pass = () => drill.Order(run, drill.Faults);
        if (drill.IsDone is null)
        {
            return pass();
        }

        Require.That(drill.Faults.Count > 0, $"'{drill.Name}' repeats its faults, but has none. For load alone, add a Hold.");
        return Enumerable.InfiniteSequence(0, 1).SelectMany(_ => pass()).TakeWhile(_ => !drill.IsDone(run));
    }

    private async Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> act)
    {
        foreach (var item in items)
        {
            run.Stop.ThrowIfCancellationRequested();
            await act(item);
        }
    }
}
