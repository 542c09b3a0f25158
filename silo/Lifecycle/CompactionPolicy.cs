using System.Runtime;

namespace Doozer.Silo;

/// <summary>
/// Chooses when and how the old generation is collected; <see cref="HeapMonitor"/> applies the choice. A large heap postpones its
/// compaction, which stops the process for longer than an election timeout. A small heap has no background collections, because
/// large values can exhaust it with garbage during one.
/// </summary>
/// <remarks>
/// The runtime compacts the old generation at about 65% fragmentation. Under random overwrites, the defragmenter keeps a large
/// store near 50%, but the store exceeds the threshold briefly while it grows and after a restart. The postponement has a limit,
/// because the defragmenter does not move large files. The runtime also compacts when memory is short.
/// </remarks>
/// <param name="quietChecks">How many consecutive checks must find the node idle before it releases its garbage.</param>
internal sealed class CompactionPolicy(int quietChecks)
{
    /// <summary>The time between two calls of <see cref="Check"/>.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private const long MinBackgroundHeapBytes = 256 << 20;

    // A compaction takes about 4 ms per MiB of live objects on a busy machine.
    private const long MinLiveBytes = 48 << 20;
    private const double MaxFragmentation = 0.75;

    // An idle node allocates about a tenth of this between two checks.
    private const long BusyBytes = 1 << 20;

    // The runtime lets the old generation double. A smaller one is cheaper to collect, so it may grow by a smaller fraction.
    private const double DoublingBytes = 384 << 20;
    private const long MinGrowthBytes = 8 << 20;

    // Large values are quick to mark but slow to move, so the time of a background collection says too little about them.
    private const long MaxCompactedBytesPerMs = 512 << 10;

    // A compaction takes about twice as long as a background collection, and may use a third of the election timeout.
    private const int CollectionsPerTimeout = 6;

    private long _allocatedBytes;
    private long _burstBytes;
    private long _liveBytes;
    private int _quiet;

    /// <summary>Chooses the mode for an old generation whose size includes its holes.</summary>
    public static GCLatencyMode Choose(long heapLimitBytes, long sizeBytes, long fragmentedBytes)
    {
        if (heapLimitBytes < MinBackgroundHeapBytes)
        {
            return GCLatencyMode.Batch;
        }

        var isSlowToCompact = sizeBytes - fragmentedBytes >= MinLiveBytes;
        var isWasteful = fragmentedBytes > MaxFragmentation * sizeBytes;
        return isSlowToCompact && !isWasteful ? GCLatencyMode.SustainedLowLatency : GCLatencyMode.Interactive;
    }

    /// <summary>Determines whether compacting a heap is safe for a leader, given how long its background collection took.</summary>
    public static bool MayCompact(long committedBytes, TimeSpan collection, TimeSpan electionTimeout) =>
        committedBytes <= MaxCompactedBytesPerMs * electionTimeout.TotalMilliseconds
        && collection * CollectionsPerTimeout <= electionTimeout;

    /// <summary>Chooses a collection, given all allocations so far and the old generation's size without its holes.</summary>
    public HeapAction Check(long allocatedBytes, long oldBytes)
    {
        var recentBytes = allocatedBytes - _allocatedBytes;
        _allocatedBytes = allocatedBytes;
        _liveBytes = Math.Min(_liveBytes, oldBytes);
        _quiet = Math.Min(_quiet + 1, quietChecks);
        if (recentBytes >= BusyBytes)
        {
            _burstBytes += recentBytes;
            _quiet = 0;
        }

        // Each release needs new work in proportion to its cost, so an idle node does not repeat it.
        if (_quiet == quietChecks && _burstBytes > oldBytes)
        {
            _burstBytes = 0;
            _liveBytes = oldBytes;
            return HeapAction.Release;
        }

        if (oldBytes - _liveBytes > Math.Max(MinGrowthBytes, _liveBytes / DoublingBytes * _liveBytes))
        {
            _liveBytes = oldBytes;
            return HeapAction.Collect;
        }

        return HeapAction.None;
    }
}

/// <summary>A decision of the <see cref="CompactionPolicy"/>.</summary>
internal enum HeapAction
{
    None,

    /// <summary>Start a background collection.</summary>
    Collect,

    /// <summary>Collect in the background, and then compact the heap if that is safe, which returns all free memory.</summary>
    Release,
}
