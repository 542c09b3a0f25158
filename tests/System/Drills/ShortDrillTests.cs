using Orleans.Doozer.SystemTests.Drills;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs the short drills on doozerd. <c>.ci/scheduled</c> runs the long ones, and the other hosts.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ShortDrillTests
{
    private const string Fixed = "--seed 1 --host doozerd";

    [SkippableFact]
    public async Task Join_PublishedFileAloneInAFolder_ReplacesAKilledNode()
    {
        RequirePublishedServer();

        await DrillAssert.PassesAsync(Catalog.Join, Fixed);
    }

    [SkippableFact]
    public async Task Cuts_LeaderIsPartitioned_OnlyTheMajorityServesAndAllNodesRecover()
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "network namespaces need root on Linux");

        await DrillAssert.PassesAsync(Catalog.Cuts, $"--hold 5 --only leader-off {Fixed}");
    }

    [SkippableFact]
    public async Task Pressure_SmallHeapUnderFloodsAndFaults_NoNodeExitsAndAllConverge()
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "network namespaces need root on Linux");
        RequirePublishedServer();

        await DrillAssert.PassesAsync(options => Catalog.Pressure(options, TimeSpan.FromSeconds(8)), Fixed);
    }

    [Fact]
    public Task Crowd_ReadsMoreThanTheHeapAtOnce_AllAreServed() =>
        DrillAssert.PassesAsync(Catalog.Crowd, $"--clients 150 --only tcp http {Fixed}");

    [SkippableFact]
    public async Task Features_NativeNodesAreKilledWipedAndStopped_KeepWorking()
    {
        RequirePublishedServer();

        await DrillAssert.PassesAsync(options => Catalog.Features(options, TimeSpan.Zero), Fixed);
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task MixedCluster_NodesSwitchBetweenNativeAndJit_KeepsDataAndFeatures()
    {
        RequirePublishedServer();

        await DrillAssert.PassesAsync(
            options => Catalog.Features(options, TimeSpan.Zero), $"--mixed-with \"{Programs.BuiltDoozerd}\" {Fixed}");
    }

    private static void RequirePublishedServer() =>
        Skip.If(Programs.Doozerd == Programs.BuiltDoozerd, "DOOZER_TEST_DOOZERD must name the native doozerd");
}
