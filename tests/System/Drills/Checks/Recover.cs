using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The waits after a fault.</summary>
internal static class Recover
{
    private const string EvictedLine = "I have been told I am dead";

    /// <summary>Starts every member, and waits until the cluster tolerates a failure.</summary>
    public static async Task StartAllAsync(DrillRun run)
    {
        await run.Cluster.StartAsync();
        await Within(TestTimes.Hang)(run);
    }

    /// <summary>Waits until all storage nodes are caught-up voters. The limit is that of doozerd.</summary>
    public static Step Within(TimeSpan limit) => async run =>
    {
        if (run.Cluster.HasSilos)
        {
            await SuperviseAsync(run);
        }

        await run.Cluster.AgreeAsync(run.LimitOf(limit), run.Stop);
    };

    /// <summary>Waits only until the nodes serve, so that the next fault can meet one that is still catching up.</summary>
    public static Task UntilServingAsync(DrillRun run) =>
        run.Cluster.HasSilos ? SuperviseAsync(run) : Task.WhenAll(run.Cluster.Storage.Select(node => node.WaitAsync()));

    /// <summary>
    /// Restarts silos that exit, as a supervisor does, until the workloads have resumed and exactly these silos are members.
    /// Unlike doozerd, a silo exits when it is declared dead, which only a victim may be.
    /// </summary>
    private static async Task SuperviseAsync(DrillRun run)
    {
        var since = Stopwatch.GetTimestamp();
        await run.PollAsync(
            async () =>
            {
                run.Cluster.Silos.FindAll(silo => silo.HasExited).ForEach(silo => Restart(run, silo));
                return run.Workloads.TrueForAll(workload => workload.HasResumed(since))
                    && await run.Cluster.HasExactMembersAsync(run.Round.Victims);
            },
            "all processes serve, and exactly their silos are members");
    }

    /// <summary>Starts a silo that has exited. Its eviction must be the reason, and only a victim may be evicted.</summary>
    public static void Restart(DrillRun run, Member silo)
    {
        Require.That(silo.Process.Log.Contains(EvictedLine, StringComparison.Ordinal), $"{silo} exited without being evicted");
        if (!run.Round.Victims.Contains(silo))
        {
            run.Report($"{silo} was declared dead");
        }

        run.Print($"  {silo} exited because it was declared dead, and is restarted");
        silo.Start();
    }
}
