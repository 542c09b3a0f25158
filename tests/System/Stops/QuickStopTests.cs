namespace Orleans.Doozer.SystemTests.Stops;

/// <summary>Runs the quick rows of <see cref="StopTable"/> on this build. <c>.ci/compare-stops</c> runs them all.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class QuickStopTests
{
    [SkippableTheory]
    [InlineData("three-above")]
    [InlineData("routing-below")]
    [InlineData("routing-above")]
    [InlineData("routing-above-long-timeout")]
    public async Task Stop_AllSilosTogether_LosesNothingAndRevokesTheLeases(string row)
    {
        var outcome = await RunAsync(row);

        Assert.True(outcome is { Losses: Losses.None, Leases: 0 }, $"{outcome}");
        Assert.Equal("collector, sender, grains", outcome.Order);
    }

    [SkippableFact]
    public async Task Stop_SenderAboveAnOrleansClientWaitsForItsCollector_LeavesTheCollectorTime()
    {
        var outcome = await RunAsync("orleans-client-draining");

        Assert.True(outcome.Losses == Losses.None, $"{outcome}");
    }

    private static async Task<StopOutcome> RunAsync(string row)
    {
        Skip.If(OperatingSystem.IsWindows(), "the stop needs SIGTERM");
        var program = Programs.StoppingApplication;
        using var directory = new ScratchDirectory();
        using var run = new StopRun(StopTable.Find(row), program, program, directory.Path);
        return await run.RunAsync();
    }
}
