using Orleans.Doozer.Testing;

namespace Orleans.Doozer.ClientSimulation;

public sealed class ClientSimulationTests
{
    private const string FaultScenarios =
        "PartitionedHolder LostProbe BusyWatch UnreliablePush LostQuorum Minority "
        + "JobStaleClock JobFailover JobDaylightSaving JobRetry Recipes Operator Semaphore";

    [Fact]
    public Task Scenarios_WithTheFirstSeeds_Pass() => SweepAsync($"--scenario Mixed Connection Handover {FaultScenarios} --seeds 2");

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task Commands_ThroughOutages_KeepTheirPromises() => SweepAsync("--scenario Commands --seeds 10");

    [Fact]
    public Task LocalRead_QueuedBehindABurstAtAnIsolatedNode_Moves() => SweepAsync("--scenario Minority --from 9311797 --seeds 1");

    [Fact]
    public Task Client_SawOnlyTheHandshakeOfARestoredCluster_RejectsTheOldDisk() =>
        SweepAsync("--scenario Connection --from 1798893922 --seeds 1");

    /// <summary>The second process starts at a later seed, so a run also must not depend on the runs before it.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task MixedScenario_InTwoProcesses_PassesWithTheSameTraces()
    {
        var first = await SweepAsync("--from 3 --seeds 38 --hashes");
        var second = await SweepAsync("--from 36 --seeds 5 --hashes");

        Assert.Equal(38, HashesOf(first).Length);
        Assert.Equal(HashesOf(first)[33..], HashesOf(second));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task MixedScenario_OneBatchReleasesALockAndBreaksAnother_Passes() => SweepAsync("--from 1798517636");

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task FaultScenarios_WithMoreSeeds_Pass() => SweepAsync($"--scenario {FaultScenarios} --from 3 --seeds 18");

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task ConnectionScenario_WithMoreSeeds_Passes() => SweepAsync("--scenario Connection --from 3 --seeds 198");

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task Jobs_InHealthyProcesses_AreSpreadWithFewConflicts() => SweepAsync("--scenario JobBalance JobBurst");

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task SemaphoreRelease_InALongQueue_CostsAsMuchAsInAShortOne() => SweepAsync("--scenario SemaphoreCost");

    private static async Task<string> SweepAsync(string arguments)
    {
        var (exitCode, output) = await SimulationProcess.RunAsync(arguments);
        Assert.True(exitCode == 0, output);
        return output;
    }

    private static string[] HashesOf(string output) =>
        [.. output.Split('\n').Where(line => line.Contains(" hash ", StringComparison.Ordinal))];
}
