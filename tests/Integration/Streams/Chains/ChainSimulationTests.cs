using System.Globalization;
using Xunit.Abstractions;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// Drives admission, the reader, marks and retries together, on random graphs of subscribers in a nearly full store.
/// </summary>
public sealed class ChainSimulationTests(ITestOutputHelper output)
{
    [Fact]
    public void Chains_WithFixedSeeds_DrainAndApplyEachEventOnce() => Run(first: 0, count: 60);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public void Chains_WithFreshSeeds_DrainAndApplyEachEventOnce()
    {
        const int Count = 10_000;
        var variant = uint.Parse(Environment.GetEnvironmentVariable("DOOZER_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);
        Run((int)(variant % 200_000) * Count, Count);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(ChainBug.CeilingsByPlaceInTheQueue, "within the stated growth stalls")]
    [InlineData(ChainBug.HandlerCountsAsPublisher, "within the stated growth stalls")]
    [InlineData(ChainBug.RefusalIsAFailure, "fails for lack of room")]
    [InlineData(ChainBug.RetryAppends, "applied twice")]
    [InlineData(ChainBug.CleanupIgnoresFailedBatches, "applied twice")]
    [InlineData(ChainBug.ListIsIgnored, "had finished")]
    [InlineData(ChainBug.MoveIsUnconditional, "applied twice")]
    [InlineData(ChainBug.MoverClockIsAhead, "is early")]
    [InlineData(ChainBug.MoveNeedsRoom, "delayed batch is refused")]
    [InlineData(ChainBug.TimeoutIsUnconditional, "canceled timeout is delivered")]
    [InlineData(ChainBug.CleanupTakesALivePointer, "canceled timeout is delivered")]
    [InlineData(ChainBug.PointersAreNotCleaned, "pointers remain")]
    public void Simulation_WithAnInjectedBug_FindsIt(ChainBug bug, string finding) => Assert.Contains(
        Enumerable.Range(0, 200).Select(seed => Record.Exception(new ChainWorld(seed, bug).Run)),
        failure => failure?.Message.Contains(finding, StringComparison.Ordinal) == true);

    private void Run(int first, int count)
    {
        var runs = Enumerable.Range(first, count).Select(seed =>
        {
            var world = new ChainWorld(seed, ChainBug.None);
            if (Record.Exception(world.Run) is { } failure)
            {
                Assert.Fail($"seed {seed}: {failure}");
            }

            return (world.Effects, world.Retries, world.Stalls, world.Moves, world.Cancellations);
        }).ToList();

        // The runs must have reached the situations that the checks are about.
        var effects = runs.Sum(run => run.Effects);
        var retries = runs.Sum(run => run.Retries);
        var stalls = runs.Sum(run => run.Stalls);
        var moves = runs.Sum(run => run.Moves);
        var cancellations = runs.Sum(run => run.Cancellations);
        var totals = $"{effects} effects, {retries} retried, {moves} scheduled and {cancellations} canceled batches, "
            + $"{stalls} stalls beyond the stated growth";
        output.WriteLine(totals);
        Assert.True(effects > 50 * count && retries > count && stalls > count / 100, totals);
        Assert.True(moves > count && cancellations > count, totals);
    }
}
