using System.Runtime;
using Orleans.Doozer;

namespace Doozer.Silo;

/// <summary>
/// Chooses how the old generation is collected. A large heap postpones its compaction, which stops the process for longer than an
/// election timeout. A small heap has no background collections, because large values can exhaust it with garbage during one.
/// </summary>
/// <remarks>
/// The runtime compacts the old generation at about 65% fragmentation. Under random overwrites, the defragmenter keeps a large
/// store near 50%, but the store exceeds the threshold briefly while it grows and after a restart. The postponement has a limit,
/// because the defragmenter does not move large files. The runtime also compacts when memory is short.
/// </remarks>
internal static class CompactionPolicy
{
    private const long MinBackgroundHeapBytes = 256 << 20;

    // A compaction takes about 4 ms per MiB of live objects on a busy machine.
    private const long MinLiveBytes = 48 << 20;
    private const double MaxFragmentation = 0.75;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Applies the policy to this process until the result is disposed.</summary>
    public static IDisposable Start() => TimeProvider.System.CreateTimer(_ => Apply(), null, CheckInterval, CheckInterval);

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

    private static void Apply()
    {
        // Background collections stay off, whether this policy or the operator turned them off.
        if (GCSettings.LatencyMode == GCLatencyMode.Batch)
        {
            return;
        }

        var old = GC.GetGCMemoryInfo().GenerationInfo[GC.MaxGeneration];
        GCSettings.LatencyMode = Choose(ProcessLimits.Memory, old.SizeAfterBytes, old.FragmentationAfterBytes);
    }
}
