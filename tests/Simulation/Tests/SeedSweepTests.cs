using System.Globalization;

namespace Orleans.Doozer.Simulation;

public class SeedSweepTests
{
    private static readonly SimResult Passed = new(0, new(), 0, 0, 0, 0, null, null, []);

    [Fact]
    public void Sweep_SearchReachesItsLimit_FailsAndNamesTheSeed()
    {
        var (passed, output) = Sweep(1, seed => SimRun.Run(seed, historyLimit: 1));

        Assert.False(passed);
        Assert.Matches("seed 1: linearizability: .*: undecided after 1 candidates", output);
        Assert.Contains("1 run, 0 failed, 1 undecided", output, StringComparison.Ordinal);
        Assert.Contains("too many linearizability searches were undecided", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(999, 0, true)]
    [InlineData(999, 1, false)]
    [InlineData(1_000, 1, true)]
    [InlineData(1_000, 2, false)]
    [InlineData(2_000, 2, true)]
    public void Sweep_UndecidedSearches_ToleratesOneInAThousandRuns(ulong seeds, ulong undecided, bool expected)
    {
        var (passed, output) = Sweep(seeds, seed => seed <= undecided ? Passed with { Undecided = "/k: undecided" } : Passed);

        Assert.Equal(expected, passed);
        Assert.Contains($"{seeds} run, 0 failed, {undecided} undecided", output, StringComparison.Ordinal);
    }

    [Fact]
    public void Sweep_OneSeedFails_FailsAndNamesTheSeed()
    {
        var (passed, output) = Sweep(2_000, seed => seed == 7 ? Passed with { Seed = seed, Failure = "a check failed" } : Passed);

        Assert.False(passed);
        Assert.Contains("seed 7: a check failed", output, StringComparison.Ordinal);
    }

    private static (bool Passed, string Output) Sweep(ulong seeds, Func<ulong, SimResult> run)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var passed = new SeedSweep(1, seeds, TimeSpan.MaxValue, threads: 1, output, run).Run();
        return (passed, output.ToString());
    }
}
