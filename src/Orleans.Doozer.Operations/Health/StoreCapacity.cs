using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Operations.Health;

/// <summary>A resource that limits a store.</summary>
internal enum CapacityResource
{
    /// <summary>The store's paths and values, against <c>MaxStoreBytes</c>.</summary>
    Size,

    /// <summary>The files' share of the memory, which a node's stores use together.</summary>
    Memory,

    /// <summary>The files' share of the disk, which a node's stores use together.</summary>
    Disk,
}

/// <summary>How full a store is on one node. Admission, the log, the status, the web UI and the metrics all use it.</summary>
/// <param name="Resource">The resource that is closest to its limit.</param>
/// <param name="UsedBytes">The use of that resource.</param>
/// <param name="LimitBytes">Its limit, or 0 if there is none.</param>
internal sealed record StoreCapacity(CapacityResource Resource, long UsedBytes, long LimitBytes)
{
    internal const int WarningPercent = 80;

    private const long SmallFileBytes = 4096;

    /// <summary>
    /// Gets whether the store has no room for more data. The size limit rejects writes once it is exceeded, whereas the other
    /// limits reject the write that would exceed them.
    /// </summary>
    internal bool IsFull => LimitBytes > 0 && LimitBytes - UsedBytes < (Resource == CapacityResource.Size ? 0 : SmallFileBytes);

    /// <summary>Gets the use in percent, rounded down. It is at least 100 for a full store.</summary>
    internal long Percent => Math.Max((long)ExactPercent, IsFull ? 100 : 0);

    internal bool NeedsWarning => Percent >= WarningPercent;

    /// <summary>Gets the resource's name in JSON and in metrics.</summary>
    internal string ResourceName => Resource switch
    {
        CapacityResource.Size => "size",
        CapacityResource.Memory => "memory",
        _ => "disk",
    };

    /// <summary>Gets a text such as "27MiB of 32MiB (84%), limited by size".</summary>
    internal string Description =>
        $"{ByteSize.Format(UsedBytes)} of {ByteSize.Format(LimitBytes)} ({Percent}%), limited by {ResourceName}";

    /// <summary>Gets the action that raises the limit.</summary>
    internal string Enlargement => Resource switch
    {
        CapacityResource.Size => "give the nodes more memory (MaxStoreBytes defaults to 1/8 of the heap, at most 2GiB)",
        CapacityResource.Memory => "give the nodes more memory (all stores share it)",
        _ => "give the nodes more disk space (all stores together may fill 1/3 of it; a leader reports its majority's limit)",
    };

    internal string Remedy => $"Delete files ('doozer du' shows the largest), or {Enlargement}.";

    private double ExactPercent => LimitBytes > 0 ? 100.0 * UsedBytes / LimitBytes : 0;

    /// <summary>Selects the resource that is closest to its limit.</summary>
    internal static StoreCapacity Of((long Used, long Limit) size, (long Used, long Limit) memory, (long Used, long Limit) disk)
    {
        StoreCapacity[] all =
        [
            new(CapacityResource.Size, size.Used, size.Limit),
            new(CapacityResource.Memory, memory.Used, memory.Limit),
            new(CapacityResource.Disk, disk.Used, disk.Limit),
        ];
        return all.MaxBy(capacity => (capacity.IsFull, capacity.ExactPercent))!;
    }

    /// <summary>Reads a node's report. Returns null if the node has no data, or is too old to report its use.</summary>
    internal static StoreCapacity? Of(StatusReport? report) => report is { Joined: true, MemoryBytes: > 0 }
        ? Of((report.Bytes, report.MaxBytes), (report.MemoryBytes, report.MaxMemoryBytes), (report.DiskBytes, report.MaxDiskBytes))
        : null;
}
