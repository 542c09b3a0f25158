using System.Globalization;
using Orleans.Doozer.Testing;

namespace Orleans.Doozer.Simulation;

public class SimulationTests
{
    [Fact]
    public void Simulation_DifferentSeeds_DifferentTraces()
    {
        Assert.NotEqual(SimRun.Run(1).Hash, SimRun.Run(2).Hash);
    }

    /// <summary>In this run, 11 of the 13 nodes are gone for good when the faults end.</summary>
    [Fact]
    public void Run_MostNodesHaveBeenReplaced_RecoversWithinTheBound() => Assert.Null(SimRun.Run(1798690271).Failure);

    [Fact]
    public void Replica_FixedSeeds_SafeAndLive() => RequirePasses(100);

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Replica_MoreFixedSeeds_SafeAndLive() => RequirePasses(100, firstSeed: 101);

    /// <summary>The workload that exposes <see cref="InjectedBug.HeartbeatIntervalNotAnnounced"/> must pass without it.</summary>
    [Fact]
    public void Replica_IdleClusterWithClockDrift_KeepsItsLeader() => RequirePasses(20, SimOptions.IdleCluster);

    /// <summary>The workload that exposes <see cref="InjectedBug.LeaseCountedFromReply"/> must pass without it.</summary>
    [Fact]
    public void Leases_UnreliableTenants_AreLostBeforeTheyExpire() => RequirePasses(10, SimOptions.UnreliableTenants);

    /// <summary>The workload that exposes <see cref="InjectedBug.PolicyDiffersByNode"/> must pass without it.</summary>
    [Fact]
    public void Placement_HealthyCluster_MovesVotesAndLeadershipAndConverges()
    {
        var results = Enumerable.Range(1, 5).Select(seed => SimRun.Run((ulong)seed, options: SimOptions.Rebalancing)).ToList();

        Assert.All(results, result => Assert.Null(result.Failure ?? result.Undecided));
        Assert.Contains(results, result => result is { Moves: > 0, Transfers: > 0 });
    }

    /// <summary>The workload that exposes the injected bugs of disk repair must pass without them.</summary>
    [Fact]
    public void Replica_DamagedDisks_RepairsThemAndLosesNothing()
    {
        var results = Enumerable.Range(1, 20).Select(seed => SimRun.Run((ulong)seed, options: SimOptions.DamagedDisks)).ToList();

        Assert.All(results, result => Assert.Null(result.Failure ?? result.Undecided));
        Assert.Contains(results, result => result.Repairs >= 3);
    }

    /// <summary>The workload that exposes the injected bugs of vote assignment must pass without them.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Voters_GracefulStopsWithMemoryNodes_HandOverAndStayDurable()
    {
        var results = Enumerable.Range(1, 15)
            .Select(seed => SimRun.Run((ulong)seed, options: SimOptions.DrawGracefulStops(new((ulong)seed)))).ToList();

        Assert.All(results, result => Assert.Null(result.Failure ?? result.Undecided));
        Assert.Contains(results, result => result is { Handovers: > 0, Options.MemorySpares: > 0 });
    }

    /// <summary>The workload that exposes the injected bugs of flow control must pass without them.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Replica_LimitedBandwidthAndMemory_StaysWithinItsBudgetAndCatchesUp() => Assert.All(
        Enumerable.Range(1, 10),
        seed => Assert.Null(SimRun.Run((ulong)seed, options: SimOptions.DrawLimitedResources(new((ulong)seed))).Failure));

    /// <summary>In this run, a node without state asks a peer just before it installs a snapshot.</summary>
    [Fact]
    public void Replica_AsksForStateAtTheEndOfACopy_DoesNotCopyAgain()
    {
        const ulong Seed = 1798804438;

        Assert.Null(SimRun.Run(Seed, options: SimOptions.DrawLimitedResources(new(Seed))).Failure);
    }

    /// <summary>In this run, elections keep failing on a stalled connection, and each promise carries a page of batches.</summary>
    [Fact]
    public void Replica_CampaignsOverAStalledConnection_BoundsThePromisesOfItsPeer()
    {
        const ulong Seed = 1798884279;

        Assert.Null(SimRun.Run(Seed, options: SimOptions.DrawLimitedResources(new(Seed))).Failure);
    }

    private static void RequirePasses(ulong seeds, SimOptions? options = null, ulong firstSeed = 1)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var sweep = new SeedSweep(
            firstSeed, seeds, TimeSpan.MaxValue, Environment.ProcessorCount, output,
            seed => SimRun.Run(seed, options: options));
        Assert.True(sweep.Run(), output.ToString());
    }
}
