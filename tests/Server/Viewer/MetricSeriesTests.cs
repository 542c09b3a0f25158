using System.Diagnostics.Metrics;

namespace Orleans.Doozer.Viewer.Tests;

public sealed class MetricSeriesTests
{
    [Fact]
    public void Limit_OfTheApplicationsJobs_IsTheDefault()
    {
        using var meter = new Meter("Orleans.Doozer.Client");

        Assert.Null(MetricSeries.Limit(meter.CreateHistogram<double>("doozer.job.duration"), stores: 1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public void Limit_InAnyHeap_FollowsTheStoresButNotForTokens(int stores)
    {
        using var meter = new Meter(nameof(MetricSeriesTests));
        var needed = Math.Max(3 * stores, Enum.GetValues<DoozerErrorCode>().Length);

        var limit = MetricSeries.Limit(meter.CreateCounter<long>("doozer.store.bytes"), stores)?.CardinalityLimit;

        Assert.InRange(Assert.NotNull(limit), needed, needed + 128);
        Assert.Null(MetricSeries.Limit(meter.CreateCounter<long>("doozer.token.bytes"), stores));
    }
}
