using System.Globalization;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Drives the writes, the clears, the mover and the cleanup of named timeouts behind the product's admission.</summary>
public sealed class TimeoutSimulationTests
{
    [Fact]
    public Task Timeouts_WithFixedSeeds_ArriveOnceUnlessTheyWereCanceledInTime() => RunAsync(first: 0, count: 50);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Timeouts_WithFreshSeeds_ArriveOnceUnlessTheyWereCanceledInTime()
    {
        const int Count = 10_000;
        var variant = uint.Parse(Environment.GetEnvironmentVariable("DOOZER_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);
        return RunAsync((int)(variant % 200_000) * Count, Count);
    }

    [Theory]
    [InlineData(TimeoutBug.ClearKeepsTimeouts, "a canceled timeout has arrived")]
    [InlineData(TimeoutBug.ReplacementKeepsItsBatch, "a canceled timeout has arrived")]
    [InlineData(TimeoutBug.CleanupDeletesLivePointers, "a canceled timeout has arrived")]
    [InlineData(TimeoutBug.PointersAreNeverCleaned, "a file is left behind")]
    [InlineData(TimeoutBug.MoverIsEarly, "a timeout is early")]
    public async Task Simulation_WithAnInjectedBug_FindsIt(TimeoutBug bug, string finding)
    {
        var failures = AsyncEnumerable.Range(0, 100).Select(async (int seed, CancellationToken _) =>
        {
            using var world = new TimeoutWorld(seed, bug);
            return await Record.ExceptionAsync(world.RunAsync);
        });

        Assert.True(await failures.AnyAsync(failure => failure?.Message.Contains(finding, StringComparison.Ordinal) == true));
    }

    private static async Task RunAsync(int first, int count)
    {
        var runs = new List<(int Arrived, int Canceled, int Refusals)>();
        foreach (var seed in Enumerable.Range(first, count))
        {
            using var world = new TimeoutWorld(seed, TimeoutBug.None);
            if (await Record.ExceptionAsync(world.RunAsync) is { } failure)
            {
                Assert.Fail($"seed {seed}: {failure}");
            }

            runs.Add((world.Arrived, world.Canceled, world.Refusals));
        }

        // The runs must have reached the situations that the checks are about.
        int[] totals = [runs.Sum(run => run.Arrived), runs.Sum(run => run.Canceled), runs.Sum(run => run.Refusals)];
        Assert.All(totals, total => Assert.True(total > 5 * count, string.Join(", ", totals)));
    }
}
