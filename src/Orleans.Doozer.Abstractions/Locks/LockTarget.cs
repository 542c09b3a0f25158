namespace Orleans.Doozer;

/// <summary>
/// Identifies a lock and the mode in which to acquire it. A string converts to the exclusive lock of that name.
/// </summary>
public sealed class LockTarget
{
    private const int NumberLength = 17;

    private LockTarget(string name, string path, string directory, string[] blocking, int places) =>
        (Name, Path, Directory, BlockingDirectories, MaxHolders) = (name, path, directory, blocking, places);

    /// <summary>Gets the lock's name.</summary>
    public string Name { get; }

    /// <summary>Gets the directory that contains the lock's holders and waiters.</summary>
    public string Path { get; }

    /// <summary>Gets the directory to which a contender appends its file.</summary>
    internal string Directory { get; }

    /// <summary>Gets the directories in which earlier files block a contender.</summary>
    internal string[] BlockingDirectories { get; }

    /// <summary>Gets the maximum number of concurrent holders.</summary>
    internal int MaxHolders { get; }

    /// <summary>Identifies an exclusive lock. The name can be any text.</summary>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static LockTarget Exclusive(string name) => Exclusive(name, mayBeEmpty: false);

    internal static LockTarget Exclusive(string name, bool mayBeEmpty)
    {
        var path = LockFile.PathOf(name, mayBeEmpty);
        return new(name, path, path, [path, LockQueueFiles.SharedBelow(path)], 1);
    }

    /// <summary>Identifies the shared (reader) side of a lock. Shared holders exclude only the exclusive holder.</summary>
    /// <remarks>If the escaped name has 995 to 1,001 characters, shared holders also exclude each other.</remarks>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static LockTarget Shared(string name) => Shared(name, mayBeEmpty: false);

    internal static LockTarget Shared(string name, bool mayBeEmpty)
    {
        var path = LockFile.PathOf(name, mayBeEmpty);
        var shared = LockQueueFiles.SharedBelow(path);

        // Released clients look for readers only in this directory. If a file does not fit there, a reader anywhere else would
        // be invisible to their writers, so it queues as a writer.
        return shared.Length + NumberLength <= DoozerPath.DefaultMaxLength
            ? new(name, path, shared, [path], 1)
            : Exclusive(name, mayBeEmpty);
    }

    /// <summary>
    /// Identifies a semaphore with at most <paramref name="places"/> concurrent holders. All callers must pass the same number.
    /// </summary>
    /// <param name="name">The semaphore's name. A lock with the same name is unrelated.</param>
    /// <param name="places">The maximum number of concurrent holders, at least 1.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static LockTarget Semaphore(string name, int places) => Semaphore(name, places, mayBeEmpty: false);

    internal static LockTarget Semaphore(string name, int places, bool mayBeEmpty)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(places, 1);
        var path = LockFile.SemaphorePathOf(name, mayBeEmpty);
        return new(name, path, path, [path], places);
    }

    /// <summary>Converts a name to the exclusive lock of that name.</summary>
    public static implicit operator LockTarget(string name) => Exclusive(name);

    /// <summary>Identifies the exclusive lock with the given name.</summary>
    public static LockTarget FromString(string name) => Exclusive(name);
}
