using System.Globalization;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Drives the reader's decisions through changing subscribers, failures, two owners and restores.</summary>
public sealed class StreamSimulationTests
{
    [Fact]
    public void Reader_WithFixedSeeds_KeepsItsGuaranteeAndItsBound() => Run(first: 0, count: 40);

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Reader_WithMoreSeeds_KeepsItsGuaranteeAndItsBound() => Run(first: 40, count: 160);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public void Reader_WithFreshSeeds_KeepsItsGuaranteeAndItsBound()
    {
        const int Count = 10_000;
        var variant = uint.Parse(Environment.GetEnvironmentVariable("DOOZER_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);
        Run((int)(variant % 200_000) * Count, Count);
    }

    [Theory]
    [InlineData(StreamBug.DeletionAfterFirstSubscriber, "deleted too early")]
    [InlineData(StreamBug.FailureCountsAsHandled, "deleted too early")]
    [InlineData(StreamBug.LookupIsCached, "deleted too early")]
    [InlineData(StreamBug.LookupIsOlderThanItsPage, "deleted too early")]
    [InlineData(StreamBug.ImplicitSubscriptionsCompleteTheLookup, "deleted too early")]
    [InlineData(StreamBug.AllFollowersCountAsHandled, "deleted too early")]
    [InlineData(StreamBug.AbsentClassIsOmitted, "deleted too early")]
    [InlineData(StreamBug.MoveKeepsNoCopy, "deleted too early")]
    [InlineData(StreamBug.MoveReportedBeforeItIsDurable, "overtakes")]
    public void Simulation_ReaderHasAnInjectedBug_FindsIt(StreamBug bug, string finding) => Assert.Contains(
        Enumerable.Range(0, 200).Select(seed => Record.Exception(new StreamWorld(seed, bug).Run)),
        failure => failure?.Message.Contains(finding, StringComparison.Ordinal) == true);

    private static void Run(int first, int count)
    {
        var delivered = 0;
        var failed = 0;
        foreach (var seed in Enumerable.Range(first, count))
        {
            var world = new StreamWorld(seed, StreamBug.None);
            if (Record.Exception(world.Run) is { } failure)
            {
                Assert.Fail($"seed {seed}: {failure}");
            }

            delivered += world.Subscribers.Sum(each => each.Owed.Intersect(each.Received).Count());
            failed += world.Subscribers.Sum(each => each.Owed.Except(each.Received).Count());
        }

        // Departures and restores must not have excused everything.
        Assert.True(delivered > 50 * count && failed > count / 2, $"{delivered} delivered and {failed} failed events");
    }
}
