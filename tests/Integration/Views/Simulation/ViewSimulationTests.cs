using System.Globalization;

namespace Orleans.Doozer.Views.Tests;

/// <summary>Drives the loader, the rounds and the rule of unique keys together, on the product's state machine.</summary>
public sealed class ViewSimulationTests
{
    [Fact]
    public void Views_WithFixedSeeds_HaveNoStaleRowAndNoDuplicate() => Run(first: 0, count: 100);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public void Views_WithFreshSeeds_HaveNoStaleRowAndNoDuplicate()
    {
        const int Count = 10_000;
        var variant = uint.Parse(Environment.GetEnvironmentVariable("DOOZER_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);
        Run((int)(variant % 200_000) * Count, Count);
    }

    [Theory]
    [InlineData(ViewBug.RevisionIsCached, "a row is stale")]
    [InlineData(ViewBug.PurgedChangeIsIgnored, "a row is stale")]
    [InlineData(ViewBug.SuccessorIsNotAwaited, "a row is stale")]
    [InlineData(ViewBug.PurgesMustPause, "a view never becomes current")]
    [InlineData(ViewBug.FenceHasNoCondition, "a value is duplicated")]
    [InlineData(ViewBug.OnlyOneFenceIsWritten, "a value is duplicated")]
    public void Simulation_WithAnInjectedBug_FindsIt(ViewBug bug, string finding) => Assert.Contains(
        Enumerable.Range(0, 200).Select(seed => Record.Exception(new ViewWorld(seed, bug).Run)),
        failure => failure?.Message.Contains(finding, StringComparison.Ordinal) == true);

    private static void Run(int first, int count)
    {
        var runs = Enumerable.Range(first, count).Select(seed =>
        {
            var world = new ViewWorld(seed, ViewBug.None);
            if (Record.Exception(world.Run) is { } failure)
            {
                Assert.Fail($"seed {seed}: {failure}");
            }

            return (world.Answers, world.Refusals, world.SkippedChanges);
        }).ToList();

        // The runs must have reached the situations that the checks are about.
        var answers = runs.Sum(run => run.Answers);
        var refusals = runs.Sum(run => run.Refusals);
        var skipped = runs.Sum(run => run.SkippedChanges);
        Assert.True(answers > 10 * count && refusals > count && skipped > count, $"{answers}, {refusals} and {skipped}");
    }
}
