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
    private const long SmallFileBytes = 4096;

    /// <summary>Gets whether access tokens exist whose writes are rejected at <see cref="Ceiling.TokenPercent"/>.</summary>
    internal bool LimitsTokens { get; init; }

    /// <summary>Gets the part of the use for the files of streams.</summary>
    internal StreamUse Streams { get; init; }

    /// <summary>Gets whether the disk has no room for a snapshot, so that deleting files would only lengthen the log.</summary>
    internal bool NeedsDiskSpace { get; private init; }

    /// <summary>
    /// Gets whether the store has no room for more data. The size limit rejects writes once it is exceeded, whereas the other
    /// limits reject the write that would exceed them.
    /// </summary>
    internal bool IsFull => LimitBytes > 0 && LimitBytes - UsedBytes < (Resource == CapacityResource.Size ? 0 : SmallFileBytes);

    /// <summary>Gets the use in percent, rounded down. It is at least 100 for a full store.</summary>
    internal long Percent => Math.Max((long)ExactPercent, IsFull ? 100 : 0);

    /// <summary>Gets the use with the room that streams reserve, in percent of the lowest limit of any writer.</summary>
    internal double ProjectedPercent
    {
        get
        {
            var percent = LimitBytes > 0 ? 100.0 * Ceiling.Project(UsedBytes, Streams) / WriterLimitBytes : 0;
            return Math.Max(percent, Percent);
        }
    }

    internal bool NeedsWarning => ProjectedPercent >= Ceiling.WarningPercent;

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
        { LimitsTokens: true } => $"{UsualRemedy} Access tokens cannot enlarge the store beyond {Ceiling.TokenPercent}%.",
        _ => UsualRemedy,
    };

    /// <summary>Gets a key that orders resources and nodes by how soon an operator must act.</summary>
    internal (bool, bool, double) Urgency => (NeedsDiskSpace, IsFull, ProjectedPercent);

    internal double ExactPercent => LimitBytes > 0 ? 100.0 * UsedBytes / LimitBytes : 0;

    /// <summary>Gets a clause that explains the projected use, or null if the backlog is too small to matter.</summary>
    internal string? Backlog
    {
        get
        {
            if (Streams.Bytes <= UsedBytes / 100)
            {
                return null;
            }

            if (Streams.IsMostlyDelayed)
            {
                return $"{ByteSize.Format(Streams.DelayedBytes)} of scheduled events count {Ceiling.DelayedWeight} times, to "
                    + $"leave half of the backlog's room to others, so the projected use is {(long)ProjectedPercent}%";
            }

            return $"{ByteSize.Format(Streams.Bytes)} of stream events count {Ceiling.StreamGrowth} times, to leave room for "
                + $"their delivery, so the projected use is {(long)ProjectedPercent}%";
        }
    }

    private double WriterLimitBytes => LimitsTokens ? LimitBytes / 100.0 * Ceiling.TokenPercent : LimitBytes;

    private string UsualRemedy
    {
        get
        {
            var remedy = $"Delete files ('doozer du' shows the largest), or {Enlargement}.";
            return Backlog is { } backlog ? $"{backlog} ('doozer streams' lists them). {remedy}" : remedy;
        }
    }

    /// <summary>Determines whether a ceiling that lies below the limit refuses writes.</summary>
    internal bool HasReached(Ceiling ceiling)
    {
        var limit = ceiling.IsForStreams ? WriterLimitBytes : LimitBytes;
        return LimitBytes > 0 && (IsFull || ceiling.IsReached(UsedBytes, Streams, limit));
    }

    /// <inheritdoc cref="Ceiling.IsReachedByDelays"/>
    internal bool HasReachedByDelays(Ceiling ceiling) => ceiling.IsReachedByDelays(UsedBytes, Streams, WriterLimitBytes);

    /// <summary>Describes a disk. Without room for a snapshot, it takes no more data, whatever its share is.</summary>
    internal static StoreCapacity OfDisk(long usedBytes, long limitBytes, bool needsSpace, StreamUse streams = default)
    {
        if (needsSpace)
        {
            return new(CapacityResource.Disk, usedBytes, Math.Min(usedBytes, limitBytes)) { NeedsDiskSpace = true };
        }

        // The memory of the streams' files stands for their part of a snapshot, which is smaller.
        return new(CapacityResource.Disk, usedBytes, limitBytes)
        {
            Streams = new(Math.Min(streams.Bytes, usedBytes), Math.Min(streams.DelayedBytes, usedBytes)),
        };
    }
}
