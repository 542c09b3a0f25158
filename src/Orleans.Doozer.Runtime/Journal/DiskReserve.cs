namespace Orleans.Doozer.Runtime.Journal;

/// <summary>How much disk space the journal has left.</summary>
internal enum SpaceLevel
{
    /// <summary>Writes are not restricted.</summary>
    Enough,

    /// <summary>Only the reserve is left. In-flight writes may finish, but no new ones should start.</summary>
    Little,

    /// <summary>Writes must wait. A write that fails for lack of space leaves the disk's contents unknown, which forces the node
    /// to stop.</summary>
    None,
}

/// <summary>Keeps some disk space in reserve, so that writes that began before the disk filled up can finish.</summary>
internal sealed class DiskReserve
{
    private const long MaxReserveBytes = 32L << 20;
    private const int DiskSizeDivisor = 16;
    private readonly DriveInfo? _disk;
    private readonly long _reserveBytes;

    public DiskReserve(string directory)
    {
        if (DiskSpace.Capacity(directory) is { } capacity)
        {
            _disk = new DriveInfo(Path.GetFullPath(directory));
            _reserveBytes = Math.Min(MaxReserveBytes, capacity.Total / DiskSizeDivisor);
        }
    }

    public SpaceLevel GetLevel()
    {
        try
        {
            var free = _disk?.AvailableFreeSpace ?? long.MaxValue;
            return free >= _reserveBytes ? SpaceLevel.Enough : free >= _reserveBytes / 4 ? SpaceLevel.Little : SpaceLevel.None;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The free space is unknown. If there is a real problem, the write reports it.
            return SpaceLevel.Enough;
        }
    }
}
