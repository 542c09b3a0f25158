using Orleans.Doozer.Viewer.Feeds;

namespace Orleans.Doozer.Viewer.Tests;

public sealed class LatencyWindowTests
{
    [Fact]
    public void LatencyWindow_KnownSamples_ReportsTheirPercentiles()
    {
        var window = new LatencyWindow();
        for (var i = 1; i <= 1000; i++)
        {
            window.Add(i / 1000.0 / 10);
        }

        var (count, p50, p99) = window.Take();
        Assert.Equal(1000, count);
        Assert.InRange(p50!.Value, 50 * 0.88, 50 * 1.12);
        Assert.InRange(p99!.Value, 99 * 0.88, 99 * 1.12);
        Assert.Equal((0, null, null), window.Take());
    }

    [Theory]
    [InlineData(0, 0.001)]
    [InlineData(1e-9, 0.001)]
    [InlineData(1e-6, 0.001)]
    [InlineData(0.0005, 0.5)]
    [InlineData(1, 1000)]
    [InlineData(10, 10_000)]
    public void LatencyWindow_SingleSample_ApproximatesIt(double seconds, double milliseconds)
    {
        var window = new LatencyWindow();
        window.Add(seconds);
        Assert.InRange(window.Take().P50!.Value, milliseconds * 0.88, milliseconds * 1.12);
    }

    [Fact]
    public void LatencyWindow_SampleOfOneDay_IsCounted()
    {
        var window = new LatencyWindow();
        window.Add(86_400);
        Assert.Equal(1, window.Take().Count);
    }
}
