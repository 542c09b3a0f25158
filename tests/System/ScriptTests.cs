using Orleans.Doozer.SystemTests.Scripts;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs the short scripts. <c>.ci/scheduled</c> runs the long ones.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ScriptTests
{
    [SkippableFact]
    public async Task Join_PublishedFileAloneInAFolder_ReplacesAKilledNode()
    {
        RequirePublishedServer();

        await RequireSuccessAsync(() => Join.RunAsync(Programs.Doozerd, CancellationToken.None));
    }

    [SkippableFact]
    public async Task Cuts_LeaderIsPartitioned_OnlyTheMajorityServesAndAllNodesRecover()
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "network namespaces need root on Linux");

        await RequireSuccessAsync(
            () => Cuts.RunAsync(Programs.Doozerd, TimeSpan.FromSeconds(5), ["leader-off"], seed: 1, CancellationToken.None));
    }

    [SkippableFact]
    public async Task Pressure_SmallHeapUnderFloodsAndFaults_NoNodeExitsAndAllConverge()
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "network namespaces need root on Linux");
        RequirePublishedServer();

        await RequireSuccessAsync(() => Pressure.RunAsync(
            Programs.Doozerd, TimeSpan.FromSeconds(8), Pressure.RecommendedHeapMiB, seed: 1, CancellationToken.None));
    }

    [Fact]
    public Task Crowd_ReadsMoreThanTheHeapAtOnce_AllAreServed() =>
        RequireSuccessAsync(() => Crowd.RunAsync(doozerd: null, clients: 150, ["tcp", "http"], CancellationToken.None));

    [SkippableFact]
    public async Task Features_NativeNodesAreKilledWipedAndStopped_KeepWorking()
    {
        RequirePublishedServer();
        string[] programs = [Programs.Doozerd, Programs.Doozerd];

        await RequireSuccessAsync(() => FeatureSoak.RunAsync(programs, TimeSpan.Zero, CancellationToken.None));
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task MixedCluster_NodesSwitchBetweenNativeAndJit_KeepsDataAndFeatures()
    {
        RequirePublishedServer();
        string[] programs = [Programs.Doozerd, Programs.BuiltDoozerd];

        await RequireSuccessAsync(() => FeatureSoak.RunAsync(programs, TimeSpan.Zero, CancellationToken.None));
    }

    private static void RequirePublishedServer() =>
        Skip.If(Programs.Doozerd == Programs.BuiltDoozerd, "DOOZER_TEST_DOOZERD must name the native doozerd");

    private static async Task RequireSuccessAsync(Func<Task<int>> script)
    {
        using var output = new StringWriter();
        ScriptRun.Output = TextWriter.Synchronized(output);

        var exitCode = await script();

        Assert.True(exitCode == 0, $"the script exited with {exitCode}:\n{output}");
    }
}
