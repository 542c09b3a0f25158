using Orleans.Doozer.Benchmarks.Features;

namespace Orleans.Doozer.Benchmarks.Tests;

/// <summary>Tests the table of features, and the check of their growth.</summary>
public sealed class FeatureTests
{
    private static readonly Row Feature = Row.Of("files: list", Interfaces.Tcp, 100, _ => Task.CompletedTask);
    private static readonly Cost Usual = new(new(CpuMs: 10, Bytes: 1_000_000, Requests: 100), new(10, 1_000_000, 0));

    [Theory]
    [InlineData(10, 13_000_000, 1_300, false)]
    [InlineData(10_000, 1_000_000, 100, false)]
    [InlineData(10, 13_000_001, 100, true)]
    [InlineData(10, 1_000_000, 1_301, true)]
    public void Failure_OfATenfoldCost_DependsOnRequestsAndAllocationsButNotOnTime(int cpuMs, int bytes, int requests, bool fails)
    {
        var tenfold = new Cost(new(cpuMs, bytes, requests), new(cpuMs, bytes, 0));

        Assert.Equal(fails, new RowResult(Feature, new(Usual, tenfold)).Failure is not null);
    }

    [Fact]
    public void Failure_OfARowThatNamesALimitOfOrleans_IsOnlyAnError()
    {
        var exempt = Feature with { OrleansLimit = "a limit" };

        Assert.Null(new RowResult(exempt, new(Usual, new(new(10, 1_000_000_000, 100_000), default))).Failure);
        Assert.Equal("an error", new RowResult(exempt, new(default, default, "an error")).Failure);
    }

    [Fact]
    public void Format_SeveralResults_ListsFailuresAndThenTheFastestGrowth()
    {
        RowResult[] results =
        [
            new(Feature with { Feature = "constant" }, new(Usual, Usual)),
            new(Feature with { Feature = "slow" }, new(Usual, Usual with { Node = new(5_000, 1_000_000, 0) })),
            new(Feature with { Feature = "chatty" }, new(Usual, Usual with { Node = new(10, 1_000_000, 2_000) })),
        ];

        var lines = FeatureReport.Format(results).Split('\n');

        Assert.Equal(["chatty", "slow", "constant"], lines[2..5].Select(line => line.Split(' ')[1]));
        Assert.Contains("chatty", lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Select_TheNameOfARow_ReturnsOnlyThatRow() =>
        Assert.All(FeatureTable.All, row => Assert.Same(row, Assert.Single(FeatureTable.Select([row.Name]))));

    [Fact]
    public void Select_AFilterThatMatchesNothing_Throws() =>
        Assert.Throws<UsageException>(() => FeatureTable.Select(["files:", "no such row"]));
}
