using System.Numerics;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>A histogram of one second's latencies, with eight buckets per power of two, from a microsecond to a few minutes.
/// Recording is thread-safe, lock-free and allocation-free.</summary>
/// <remarks>HdrHistogram 2.5.0 would add NETStandard.Library 1.6.1 and its dependencies to each embedding application.</remarks>
internal sealed class LatencyWindow
{
    private const int StepsPerDouble = 8;
    private const int Doublings = 28;
    private readonly long[] _counts = new long[(StepsPerDouble * Doublings) + 1];

    public void Add(double seconds)
    {
        var micros = (ulong)Math.Clamp(seconds * 1e6 * StepsPerDouble, StepsPerDouble, (double)(1UL << 40));
        var power = BitOperations.Log2(micros);
        var step = (int)(micros >> (power - 3)) & (StepsPerDouble - 1);
        Interlocked.Increment(ref _counts[Math.Min(((power - 3) * StepsPerDouble) + step, _counts.Length - 1)]);
    }

    /// <summary>Returns the count, p50 and p99 (in milliseconds) since the last call, and resets the histogram.</summary>
    public (long Count, double? P50, double? P99) Take()
    {
        Span<long> counts = stackalloc long[_counts.Length];
        long total = 0;
        for (var i = 0; i < counts.Length; i++)
        {
            counts[i] = Interlocked.Exchange(ref _counts[i], 0);
            total += counts[i];
        }

        return (total, Percentile(counts, total, 0.50), Percentile(counts, total, 0.99));
    }

    private static double? Percentile(ReadOnlySpan<long> counts, long total, double share)
    {
        var rank = (long)Math.Ceiling(total * share);
        for (var i = 0; i < counts.Length && total > 0; i++)
        {
            rank -= counts[i];
            if (rank <= 0)
            {
                // The result is the midpoint of the bucket.
                var from = (1 << (i / StepsPerDouble)) * (1.0 + ((i % StepsPerDouble) / (double)StepsPerDouble));
                var width = (1 << (i / StepsPerDouble)) / (double)StepsPerDouble;
                return Math.Round((from + (width / 2)) / 1000, 4);
            }
        }

        return null;
    }
}
