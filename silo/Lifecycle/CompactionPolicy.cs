using System.Runtime;

namespace Doozer.Silo;

/// <summary>Postpones the compaction of a large heap, which stops the process for longer than an election timeout.</summary>
/// <remarks>
/// The runtime compacts the old generation at about 65% fragmentation. Under random overwrites, the defragmenter keeps a large
/// store near 50%, but the store exceeds the threshold briefly while it grows and after a restart. The postponement has a limit,
/// because the defragmenter does not move large files. The runtime also compacts when memory is short.
/// </remarks>
internal static class CompactionPolicy
{
    // A compaction takes about 4 ms per MiB of live objects on a busy machine.
    private const long MinLiveBytes = 48 << 20;
    private const double MaxFragmentation = 0.75;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Applies the policy to this process until the result is disposed.</summary>
    public static IDisposable Start() => TimeProvider.System.CreateTimer(_ => Apply(), null, CheckInterval, CheckInterval);

    /// <summary>Chooses the mode for an old generation whose size includes its holes.</summary>
    public static GCLatencyMode Choose(long sizeBytes, long fragmentedBytes)
    {
        var isSlowToCompact = sizeBytes - fragmentedBytes >= MinLiveBytes;
        var isWasteful = fragmentedBytes > MaxFragmentation * sizeBytes;
        return isSlowToCompact && !isWasteful ? GCLatencyMode.SustainedLowLatency : GCLatencyMode.Interactive;
    }

    private static void Apply()
    {
        // The operator has turned off background collections, so every full collection blocks.
        if (GCSettings.LatencyMode == GCLatencyMode.Batch)
        {
            return;
        }

        var old = GC.GetGCMemoryInfo().GenerationInfo[GC.MaxGeneration];
        GCSettings.LatencyMode = Choose(old.SizeAfterBytes, old.FragmentationAfterBytes);
    }
}
