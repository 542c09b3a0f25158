using System.Globalization;

namespace Orleans.Doozer.Simulation;

public class SimulationTests
{
    [Fact]
    public void Simulation_DifferentSeeds_DifferentTraces()
    {
        Assert.NotEqual(SimRun.Run(1).Hash, SimRun.Run(2).Hash);
    }

    [Fact]
    public void Replica_FixedSeeds_SafeAndLive() => RunAll(1, 200);

    [Fact]
    public void Replica_FreshSeeds_SafeAndLive() => RunAll(SeedSweep.FreshSeed(), 100);

    /// <summary>The workload that exposes <see cref="Sabotage.RestsWithoutAWord"/> must pass without that bug.</summary>
    [Fact]
    public void Replica_IdleClusterWithClockDrift_KeepsItsLeader() => Assert.All(
        Enumerable.Range(1, 20), seed => Assert.Null(SimRun.Run((ulong)seed, options: SimOptions.IdleCluster).Failure));

    /// <summary>The workload that exposes <see cref="Sabotage.CountsFromTheAnswer"/> must pass without that bug.</summary>
    [Fact]
    public void Leases_UnreliableTenants_AreLostBeforeTheyExpire() => Assert.All(
        Enumerable.Range(1, 10), seed => Assert.Null(SimRun.Run((ulong)seed, options: SimOptions.UnreliableTenants).Failure));

    /// <summary>The workload that exposes <see cref="Sabotage.PolicyDiffersByNode"/> must pass without that bug.</summary>
    [Fact]
    public void Placement_HealthyCluster_MovesVotesAndLeadershipAndConverges()
    {
        var results = Enumerable.Range(1, 5).Select(seed => SimRun.Run((ulong)seed, options: SimOptions.Rebalancing)).ToList();

        Assert.All(results, result => Assert.Null(result.Failure));
        Assert.Contains(results, result => result is { Moves: > 0, Transfers: > 0 });
    }

    // Regression seeds: each one once exposed a bug.
    [Fact]
    public void Replica_SeedsOfFormerFaults_SafeAndLive()
    {
        foreach (var seed in new ulong[]
            { 275, 390, 563, 901, 946, 978, 1065, 1559, 1798, 2058, 2119, 2345, 500149, 500197, 500605, 501709, 502456 })
        {
            RunAll(seed, 1);
        }
    }

    private static void RunAll(ulong first, ulong seeds)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var failed = new SeedSweep(first, seeds, TimeSpan.FromMinutes(10), Environment.ProcessorCount, output).Run();
        Assert.True(failed == 0, output.ToString());
    }
}
