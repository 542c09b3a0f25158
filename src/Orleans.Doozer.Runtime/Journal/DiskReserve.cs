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

/// <summary>
/// Measures the journal's disk space, and keeps some in reserve, so that writes that began before the disk filled up can finish.
/// </summary>
internal sealed class DiskReserve
{
    private const long MaxReserveBytes = 32L << 20;
    private const int DiskSizeDivisor = 16;
    private const int MeasureIntervalMs = 100;
    private readonly string _database;
    private readonly DriveInfo? _disk;
    private readonly long _reserveBytes;
    private long _measureAtMs;
    private long _freePageBytes;
    private volatile JournalSpace? _space;

    public DiskReserve(string directory)
    {
        _database = Path.Combine(directory, JournalDatabase.FileName);
        if (DiskSpace.Capacity(directory) is { Total: > 0 } capacity)
        {
            _disk = new DriveInfo(Path.GetFullPath(directory));
            _reserveBytes = Math.Min(MaxReserveBytes, capacity.Total / DiskSizeDivisor);
        }
    }

    /// <summary>See <see cref="IJournal.Space"/>.</summary>
    public JournalSpace? Space => _space;

    /// <summary>Gets the size of the reserve.</summary>
    public long ReserveBytes => _reserveBytes;

    /// <summary>Rates the free space. Free pages count, but half of the reserve must be real space for the WAL.</summary>
    public static SpaceLevel LevelOf(long freeBytes, long freePageBytes, long reserveBytes)
    {
        if (freeBytes >= reserveBytes - Math.Min(freePageBytes, reserveBytes / 2))
        {
            return SpaceLevel.Enough;
        }

        return freeBytes >= reserveBytes / 4 ? SpaceLevel.Little : SpaceLevel.None;
    }

    /// <summary>Updates <see cref="Space"/>. Only the writer calls it, so no checkpoint grows the file meanwhile.</summary>
    public void Measure(PageUsage pages, long claimedBytes = 0)
    {
        Volatile.Write(ref _freePageBytes, pages.FreeBytes);
        var settled = pages.IsSettled ? pages.UsedBytes : Math.Min(pages.UsedBytes, _space?.SettledBytes ?? pages.UsedBytes);
        if (_space is { } recent && Environment.TickCount64 < _measureAtMs)
        {
            _space = recent with { UsedBytes = pages.UsedBytes, SettledBytes = settled, ClaimedBytes = claimedBytes };
            return;
        }

        _measureAtMs = Environment.TickCount64 + MeasureIntervalMs;
        try
        {
            if (_disk?.AvailableFreeSpace is { } free)
            {
                var isFull = LevelOf(free, pages.FreeBytes, _reserveBytes) != SpaceLevel.Enough;
                var room = new FileInfo(_database).Length + free - _reserveBytes;
                _space = new(room, pages.UsedBytes, settled, isFull) { ClaimedBytes = claimedBytes };
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The space is unknown. The writer's own checks report a lost file or a failing disk.
            _space = null;
        }
    }

    public SpaceLevel GetLevel()
    {
        try
        {
            return LevelOf(_disk?.AvailableFreeSpace ?? long.MaxValue, Volatile.Read(ref _freePageBytes), _reserveBytes);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The free space is unknown. If there is a real problem, the write reports it.
            return SpaceLevel.Enough;
        }
    }
}
