using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Operations.Health;

/// <summary>A store's use of all three resources on one node. It selects the one that stands for the store.</summary>
internal sealed record StoreUsage(StoreCapacity Size, StoreCapacity Memory, StoreCapacity Disk, bool IsDiskFull)
{
    // Below this use, fixed costs can dominate a percentage, so it does not show which limit the store will reach.
    private const int SignificantPercent = 50;

    /// <summary>Gets the resource that is closest to its limit.</summary>
    internal StoreCapacity Fullest => All.MaxBy(static use => (use.NeedsDiskSpace, use.IsFull, use.ExactPercent))!;

    /// <summary>Gets the resource to show: the most urgent one that is half used, or the one with the lowest limit.</summary>
    internal StoreCapacity Reported
    {
        get
        {
            if (IsDiskFull)
            {
                // Such a node reports no figures for its disk, because it stops voting instead of rejecting writes.
                return StoreCapacity.OfDisk(Size.UsedBytes, Size.UsedBytes, needsSpace: true);
            }

            return All.Where(static use => use.ProjectedPercent >= SignificantPercent).MaxBy(static use => use.Urgency)
                ?? All.Where(static use => use.LimitBytes > 0).MinBy(static use => use.LimitBytes)
                ?? Size;
        }
    }

    private StoreCapacity[] All => [Size, Memory, Disk];

    /// <summary>Returns the most urgent resource that has reached a ceiling, or null.</summary>
    internal StoreCapacity? FindReached(Ceiling ceiling) =>
        All.Where(use => use.HasReached(ceiling)).MaxBy(static use => use.Urgency);

    /// <summary>Returns a resource that so much more data would exhaust for some writer, or null.</summary>
    internal StoreCapacity? FindExhaustedBy(long growthBytes) => Array.Find(All, use =>
    {
        var grown = use with { UsedBytes = use.UsedBytes + growthBytes };
        return grown.IsFull || (grown.LimitsTokens && grown.Percent >= Ceiling.TokenPercent);
    });

    /// <summary>Keeps these limits, and raises the use of each resource to that of a more recent observation.</summary>
    internal StoreUsage WithUseOfAtLeast(StoreUsage recent) => this with
    {
        Size = WithUseOfAtLeast(Size, recent.Size),
        Memory = WithUseOfAtLeast(Memory, recent.Memory),
        Disk = WithUseOfAtLeast(Disk, recent.Disk),
    };

    /// <summary>Reads a node's report. Returns null if the node has no data, or is too old to report its use.</summary>
    internal static StoreUsage? Of(StatusReport? report)
    {
        if (report is not { Joined: true, MemoryBytes: > 0 })
        {
            return null;
        }

        var streamMemory = new StreamUse(report.StreamMemoryBytes, report.DelayedMemoryBytes);
        return new(
            new(CapacityResource.Size, report.Bytes, report.MaxBytes)
            {
                LimitsTokens = report.HasTokens,
                Streams = new(report.StreamBytes, report.DelayedBytes),
            },
            new(CapacityResource.Memory, report.MemoryBytes, report.MaxMemoryBytes) { Streams = streamMemory },
            StoreCapacity.OfDisk(report.DiskBytes, report.MaxDiskBytes, report.NeedsDiskSpace, streamMemory),
            report.DiskFull);
    }

    private static StoreCapacity WithUseOfAtLeast(StoreCapacity use, StoreCapacity recent) => use with
    {
        UsedBytes = Math.Max(use.UsedBytes, recent.UsedBytes),
        Streams = new(
            Math.Max(use.Streams.Bytes, recent.Streams.Bytes), Math.Max(use.Streams.DelayedBytes, recent.Streams.DelayedBytes)),
    };
}
