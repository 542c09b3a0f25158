namespace Orleans.Doozer;

/// <summary>The position of a file in the queue of a lock.</summary>
internal enum LockState
{
    Holds,
    Shares,
    Waits,

    /// <summary>The file belongs to a semaphore, whose number of holders only its clients know.</summary>
    HoldsOrWaits,
}

/// <summary>Interprets the files in the directory of a lock or semaphore; see <see cref="LockFile"/>.</summary>
internal static class LockQueueFiles
{
    /// <summary>An election is the lock with this prefix and the election's name.</summary>
    public const string ElectionPrefix = "leader/";

    /// <summary>The same prefix, as the name of a lock's directory contains it.</summary>
    public const string EscapedElectionPrefix = "leader%2F";

    /// <summary>Gets the last value of a holder's file. It tells the next waiter that no other entry precedes it.</summary>
    public static ReadOnlyMemory<byte> Released { get; } = "released"u8.ToArray();

    /// <summary>Returns the name of the lock or semaphore that a file belongs to.</summary>
    public static string NameOf(string path) => DoozerPath.Unescape(path.Split('/')[2]);

    /// <summary>Returns the directory of a lock's shared holders.</summary>
    public static string SharedBelow(string directory) => DoozerPath.Combine(directory, LockFile.Shared);

    /// <summary>Orders the files of one lock by arrival and derives their states. Files at the end may be left out.</summary>
    public static IEnumerable<(T File, LockState State)> Decode<T>(IEnumerable<T> files, Func<T, string> pathOf)
    {
        var (isFirst, areAllShared) = (true, true);
        foreach (var file in files.OrderBy(file => pathOf(file).Split('/')[^1], StringComparer.Ordinal))
        {
            areAllShared &= pathOf(file).Split('/') is [_, _, _, .., LockFile.Shared, _];
            yield return (file, areAllShared ? LockState.Shares : isFirst ? LockState.Holds : LockState.Waits);
            isFirst = false;
        }
    }
}
