using System.ComponentModel;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>A measurement of the disk space that the journal's database has and uses.</summary>
/// <param name="RoomBytes">The size that the database may reach: its file and the disk's free space, less the reserve.</param>
/// <param name="UsedBytes">The size of its pages, without the free ones, which SQLite reuses.</param>
/// <param name="SettledBytes">The same, without the snapshots in progress and the data that awaits its removal.</param>
/// <param name="IsFull">Whether the disk was full.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JournalSpace(long RoomBytes, long UsedBytes, long SettledBytes, bool IsFull = false)
{
    /// <summary>Gets the space that the snapshots in progress still need.</summary>
    public long ClaimedBytes { get; init; }

    /// <summary>Gets the room that is neither used nor claimed.</summary>
    public long AvailableBytes => RoomBytes - UsedBytes - ClaimedBytes;

    /// <summary>Gets whether space is no concern, because no snapshot is much larger than the data that it replaces.</summary>
    public bool IsAmple => UsedBytes + ClaimedBytes <= RoomBytes / 3;
}
