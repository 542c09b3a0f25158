using HdrHistogram;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>A thread-safe histogram of one second's latencies, from a microsecond to five minutes.</summary>
internal sealed class LatencyWindow
{
    private const long MaxTicks = 5 * TimeSpan.TicksPerMinute;

    private readonly LongHistogram _ticks = new(MaxTicks, numberOfSignificantValueDigits: 2);
    private readonly Lock _lock = new();

    public void Add(double seconds)
    {
        var ticks = (long)Math.Clamp(seconds * TimeSpan.TicksPerSecond, TimeSpan.TicksPerMicrosecond, MaxTicks);
        lock (_lock)
        {
            _ticks.RecordValue(ticks);
        }
    }

    /// <summary>Returns the count, p50 and p99 (in milliseconds) since the last call, and resets the histogram.</summary>
    public (long Count, double? P50, double? P99) Take()
    {
        lock (_lock)
        {
            var result = (_ticks.TotalCount, GetPercentile(50), GetPercentile(99));
            _ticks.Reset();
            return result;
        }
    }

    private double? GetPercentile(double percent) =>
        _ticks.TotalCount == 0 ? null : TimeSpan.FromTicks(_ticks.GetValueAtPercentile(percent)).TotalMilliseconds;
}
