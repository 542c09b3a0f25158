using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>The disk space that is left for the snapshots and logs of a node's stores.</summary>
/// <param name="AvailableBytes">By how much the journal can grow now.</param>
/// <param name="IsShort">Whether the logs are about to take the space that the next snapshots need.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct DiskRoom(long AvailableBytes, bool IsShort)
{
    /// <summary>Gets the room of a disk that restricts nothing.</summary>
    public static DiskRoom Unlimited { get; } = new(long.MaxValue, IsShort: false);

    /// <summary>Gets the largest snapshot that fits, with a margin for its estimate and for the writes during its save.</summary>
    public long MaxSnapshotBytes => AvailableBytes - (AvailableBytes / 8);
}
