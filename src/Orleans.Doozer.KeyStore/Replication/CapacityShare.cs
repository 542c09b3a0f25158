using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The files' share of a node's memory or disk, and how all its stores use it. Data leaves two reserves free: one for
/// acquisitions, and one more for completions (<see cref="Ceiling"/>).
/// </summary>
/// <remarks>Memory holds the files, their versions and the remembered requests. The disk holds their snapshots.</remarks>
/// <param name="ShareBytes">The size of the share, including the reserves.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CapacityShare(long ShareBytes)
{
    private const long MiB = 1 << 20;

    /// <summary>Gets a share that no store can fill.</summary>
    public static CapacityShare Unlimited { get; } = new(long.MaxValue / 2);

    /// <summary>Gets the space in use.</summary>
    public long UsedBytes { get; init; }

    /// <summary>
    /// Gets whether the disk has no room for a snapshot. The log then cannot be truncated, so even a delete takes space, and an
    /// eviction of versions frees none. The remaining space is left to coordination.
    /// </summary>
    public bool NeedsDiskSpace { get; init; }

    /// <summary>Gets the part of <see cref="UsedBytes"/> that versions give up before a write is rejected.</summary>
    public long EvictableBytes { get; private init; }

    /// <summary>Gets the use that the status reports, which omits the versions that would yield to a write.</summary>
    public long RequiredBytes => NeedsDiskSpace ? UsedBytes : UsedBytes - EvictableBytes;

    /// <summary>Gets the space that data may fill.</summary>
    public long MaxDataBytes => ShareBytes - (2 * ReserveBytes);

    /// <summary>Gets by how much data may grow without evicting versions. It can be negative.</summary>
    public long FreeBytes => MaxDataBytes - UsedBytes;

    /// <summary>Gets the size of the versions that each versioned directory keeps when space is short.</summary>
    internal long VersionFloorBytes => Math.Min(ShareBytes / 64, 4 * MiB);

    /// <summary>Gets the space that versions leave free, so that a write seldom waits for an eviction.</summary>
    internal long HeadroomBytes => Math.Min(ShareBytes / 16, 8 * MiB);

    private long ReserveBytes => Math.Min(ShareBytes / 64, 8 * MiB);

    private long CoordinationBytes { get; init; }

    private long MembershipBytes { get; init; }

    /// <summary>Returns the share with one more store, which takes <paramref name="bytes"/> of it.</summary>
    public CapacityShare Add(StateMachine store, long bytes) => this with
    {
        UsedBytes = UsedBytes + bytes,
        EvictableBytes = EvictableBytes + store.Current.Versions.Table.BytesAbove(VersionFloorBytes),
        CoordinationBytes = CoordinationBytes + store.CoordinationBytes,
        MembershipBytes = MembershipBytes + store.MembershipBytes,
    };

    /// <summary>Returns how much a transaction may add under a limit that leaves <paramref name="freeBytes"/> for data.</summary>
    public long RoomFor(DoozerTransaction transaction, long freeBytes)
    {
        var writeClass = WriteClasses.Of(transaction);
        if (Ceiling.Of(writeClass) is not { } ceiling)
        {
            return long.MaxValue;
        }

        if (ceiling.Reserves == 0)
        {
            return freeBytes;
        }

        var room = RoomWith(ceiling.Reserves * ReserveBytes, freeBytes);
        return writeClass == WriteClass.Acquisition ? RoomToAcquire(transaction, room, freeBytes) : room;
    }

    // Orleans keeps the rows of dead silos for days. They have an allowance of their own, so that they cannot displace locks.
    private long RoomToAcquire(DoozerTransaction transaction, long forLocks, long freeBytes)
    {
        var forMembership = Math.Max(ReserveBytes, MiB) + Math.Max(freeBytes, -MembershipBytes);
        return transaction.Then.Concat(transaction.Else)
            .Min(write => Coordination.IsMembership(write.Path) ? forMembership : forLocks);
    }

    // Data can exceed its limit: remembered requests accumulate, and an earlier leader may have had more memory. Coordination
    // then still has the reserve, less what it already uses.
    private long RoomWith(long reserveBytes, long freeBytes) => reserveBytes + Math.Max(freeBytes, -CoordinationBytes);
}
