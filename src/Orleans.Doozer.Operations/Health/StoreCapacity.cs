using Orleans.Doozer.Operations.Console;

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
/// <param name="Resource">The resource, which <see cref="StoreUsage"/> selects.</param>
/// <param name="UsedBytes">The use of that resource.</param>
/// <param name="LimitBytes">Its limit, or 0 if there is none.</param>
internal sealed record StoreCapacity(CapacityResource Resource, long UsedBytes, long LimitBytes)
{
    /// <summary>Access tokens may fill this percentage of the size limit, so that operators can still write.</summary>
    internal const int TokenPercent = 80;

    private const long SmallFileBytes = 4096;

    /// <summary>Gets whether access tokens exist whose writes are rejected at <see cref="TokenPercent"/>.</summary>
    internal bool LimitsTokens { get; init; }

    /// <summary>Gets whether the disk has no room for a snapshot, so that deleting files would only lengthen the log.</summary>
    internal bool NeedsDiskSpace { get; private init; }

    /// <summary>Gets the use at which the warning starts, which is below the limit of every writer.</summary>
    internal int WarningPercent => LimitsTokens ? 70 : 80;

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
        _ when NeedsDiskSpace => "give the nodes more disk space",
        CapacityResource.Size => "give the nodes more memory (MaxStoreBytes defaults to 1/8 of the heap, at most 2GiB)",
        CapacityResource.Memory => "give the nodes more memory (all stores share it)",
        _ => "give the nodes more disk space (all stores together may fill 1/3 of it; a leader reports its majority's limit)",
    };

    internal string Remedy => this switch
    {
        { NeedsDiskSpace: true } =>
            "Enlarge the volume, or remove other data from it. No snapshot fits, so deletes in the store free no space. "
                + "A leader also reports the need of its majority.",
        { LimitsTokens: true } => $"{UsualRemedy} Access tokens cannot enlarge the store beyond {TokenPercent}%.",
        _ => UsualRemedy,
    };

    /// <summary>Gets a key that orders resources and nodes by how soon an operator must act.</summary>
    internal (bool, bool, double) Urgency => (NeedsDiskSpace, IsFull, ExactPercent - WarningPercent);

    internal double ExactPercent => LimitBytes > 0 ? 100.0 * UsedBytes / LimitBytes : 0;

    private string UsualRemedy => $"Delete files ('doozer du' shows the largest), or {Enlargement}.";

    /// <summary>Describes a disk. Without room for a snapshot, it takes no more data, whatever its share is.</summary>
    internal static StoreCapacity OfDisk(long usedBytes, long limitBytes, bool needsSpace)
    {
        if (needsSpace)
        {
            return new(CapacityResource.Disk, usedBytes, Math.Min(usedBytes, limitBytes)) { NeedsDiskSpace = true };
        }

        return new(CapacityResource.Disk, usedBytes, limitBytes);
    }
}
