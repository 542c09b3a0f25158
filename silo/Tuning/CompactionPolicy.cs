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
/// <param name="electionTimeoutMs">The minimum election timeout, which no forced collection may reach.</param>
internal sealed class CompactionPolicy(int quietChecks, long electionTimeoutMs)
{
    /// <summary>The time between two calls of <see cref="Check"/>.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private const long MinBackgroundHeapBytes = 256 << 20;

    // A compaction takes about 1.5 ms per MiB of live objects, and up to 4 ms on a busy machine.
    private const long CompactedBytesPerMs = 256 << 10;
    private const long MinLiveBytes = 48 << 20;
    private const double MaxFragmentation = 0.75;

    // An idle node allocates about a tenth of this between two checks.
    private const long BusyBytes = 1 << 20;

    // Without this limit, the runtime lets the old generation double. Half of it would save 5% of the RSS under load, but cost 3%
    // more CPU time for each write.
    private const long MaxGrowthBytes = 24 << 20;

    // This is twice the youngest generation, which even an idle node fills again.
    private const long MinReleasedBytes = 12 << 20;

    // A longer election timeout is no reason to make clients wait longer.
    private const long MaxTimeoutMs = 300;

    // A compaction takes about twice as long as a background collection, and may use two thirds of the election timeout.
    // Followers wait that timeout in addition to an idle leader's heartbeat interval.
    private const int CollectionsPerTimeout = 3;

    // A background collection can be slow once, because it has much garbage to sweep or the machine is busy.
    private const int MaxReleaseAttempts = 3;

    private readonly long _timeoutMs = Math.Min(electionTimeoutMs, MaxTimeoutMs);
    private long _allocatedBytes;
    private long _releaseAtBytes;
    private long _burstBytes;
    private long _collectedBytes;
    private int _quiet;
    private int _skippedCompactions;
    private bool _isReleaseDue;

    private long MaxLiveBytes => CompactedBytesPerMs * _timeoutMs;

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

    /// <summary>Determines whether compacting a heap is safe for a leader, given its background collection.</summary>
    public bool MayCompact(TimeSpan collection, long liveBytes) =>
        liveBytes <= MaxLiveBytes && collection.TotalMilliseconds * CollectionsPerTimeout <= _timeoutMs;

    /// <summary>Records that a release did not compact the heap, so that it is retried a few times and after the next burst.</summary>
    public void OnCompactionSkipped()
    {
        _skippedCompactions++;
        _isReleaseDue = _skippedCompactions < MaxReleaseAttempts;
        _releaseAtBytes = 0;
        _quiet = 0;
    }

    /// <summary>Chooses a collection.</summary>
    /// <param name="allocatedBytes">All allocations so far.</param>
    /// <param name="oldBytes">The size of the old generation without its holes.</param>
    /// <param name="liveBytes">That size after the last full collection.</param>
    /// <param name="committedBytes">The memory that the heap holds.</param>
    public HeapAction Check(long allocatedBytes, long oldBytes, long liveBytes, long committedBytes)
    {
        var recentBytes = allocatedBytes - _allocatedBytes;
        _allocatedBytes = allocatedBytes;
        _collectedBytes = Math.Min(_collectedBytes, oldBytes);
        _releaseAtBytes = Math.Min(_releaseAtBytes, committedBytes + MinReleasedBytes);
        _quiet = Math.Min(_quiet + 1, quietChecks);
        if (recentBytes >= BusyBytes)
        {
            _burstBytes += recentBytes;
            _quiet = 0;
        }

        // The runtime can turn a requested background collection into a compaction: if the heap is fragmented, or in a race
        // with the start of its thread (https://github.com/dotnet/runtime/pull/119383). Only live objects prolong a compaction.
        // The second limit covers data that has arrived since the last full collection, such as a snapshot.
        if (liveBytes > MaxLiveBytes || oldBytes > 2 * MaxLiveBytes)
        {
            return HeapAction.None;
        }

        // Each release needs new work and a heap that has grown, so an idle or lightly loaded node does not repeat it.
        var isIdle = _quiet == quietChecks;
        if (isIdle && _burstBytes > oldBytes && committedBytes >= _releaseAtBytes)
        {
            _skippedCompactions = 0;
            _isReleaseDue = true;
        }

        if (isIdle && _isReleaseDue)
        {
            _isReleaseDue = false;
            _burstBytes = 0;
            _releaseAtBytes = committedBytes + MinReleasedBytes;
            _collectedBytes = oldBytes;
            return HeapAction.Release;
        }

        if (oldBytes - _collectedBytes > MaxGrowthBytes)
        {
            _collectedBytes = oldBytes;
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
