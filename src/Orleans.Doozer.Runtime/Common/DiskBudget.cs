using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime;

/// <summary>
/// Divides the journal's room in three equal parts, for all stores together: their snapshots, the next snapshots, and the logs.
/// The stores are therefore full while the disk still has space for deletes. docs/reference/resources.md shows the result.
/// </summary>
internal sealed class DiskBudget(MemoryBudget memory)
{
    // Coordination's reserve is a part of the share, and must not vanish when another program fills the disk.
    private const long MinShareBytes = 4 << 20;
    private const long MinBacklogBytes = 2 << 20;
    private const long MinMarginBytes = 10 << 20;

    /// <summary>Gets or sets the size of the stores that the journal holds, but that this node does not serve.</summary>
    public long UnlistedBytes { get; set; }

    /// <summary>Returns how much data may wait for a disk of the given size. The WAL must hold it as one commit.</summary>
    public static long BacklogOf(long diskBytes) => Math.Max(MinBacklogBytes, diskBytes / 32);

    /// <summary>Returns the files' share of the disk, within the limit of the other voters, and how the stores use it.</summary>
    public CapacityShare ShareOf(JournalSpace? space, DiskLimit others)
    {
        // A node with a full disk stops leading, so clients should retry their writes instead of seeing them rejected.
        if (space is not { IsFull: false })
        {
            return CapacityShare.Unlimited;
        }

        var bytes = (space.RoomBytes - UnlistedBytes) / 3;
        var fitting = new DiskRoom(space.RoomBytes - space.SettledBytes, IsShort: true).MaxSnapshotBytes;
        var needsSpace = memory.Machines.Any(store => store.SnapshotBytes > fitting);
        if (needsSpace)
        {
            // The store predates the limit, or the disk is shared. An older leader learns of it only through the lower share.
            bytes = Math.Min(bytes, fitting);
        }

        bytes = Math.Min(Math.Max(MinShareBytes, bytes), others.ShareBytes);
        var share = new CapacityShare(bytes) { NeedsDiskSpace = needsSpace || others.NeedsDiskSpace };
        foreach (var store in memory.Machines)
        {
            share = share.Add(store, store.SnapshotBytes);
        }

        return share;
    }

    /// <summary>Returns the space that is left for snapshots and logs.</summary>
    public DiskRoom RoomOf(JournalSpace? space)
    {
        if (space is not { IsAmple: false })
        {
            return DiskRoom.Unlimited;
        }

        // The log grows by up to a quarter of a snapshot during its save. The margin is for the writes in flight.
        var snapshots = memory.Machines.Sum(static store => store.SnapshotBytes);
        var needed = Math.Max(space.UsedBytes, space.SettledBytes + snapshots + (snapshots / 4));
        var margin = Math.Max(MinMarginBytes, space.RoomBytes / 8);
        return new(space.AvailableBytes, IsShort: needed + margin > space.RoomBytes);
    }
}
