namespace Orleans.Doozer;

/// <summary>What is to be locked, and how. A text alone stands for the lock of that name, held by one at a time.</summary>
public sealed class LockTarget
{
    private const int NumberLength = 17;

    private LockTarget(string name, string path, string directory, string[] inTheWay, int places) =>
        (Name, Path, Directory, InTheWay, Places) = (name, path, directory, inTheWay, places);

    /// <summary>Its name.</summary>
    public string Name { get; }

    /// <summary>The directory that holds all who want it.</summary>
    public string Path { get; }

    /// <summary>The directory to which the file is appended.</summary>
    internal string Directory { get; }

    /// <summary>The directories in which earlier files are in the way.</summary>
    internal string[] InTheWay { get; }

    /// <summary>How many may hold it at once.</summary>
    internal int Places { get; }

    /// <summary>A lock that one holds at a time. Its name is any text.</summary>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static LockTarget Exclusive(string name) => Exclusive(name, mayBeEmpty: false);

    internal static LockTarget Exclusive(string name, bool mayBeEmpty)
    {
        var path = LockFile.PathOf(name, mayBeEmpty);
        return new(name, path, path, [path, SharedBelow(path)], 1);
    }

    /// <summary>Identifies the shared (reader) side of a lock. Shared holders exclude only the exclusive holder.</summary>
    /// <remarks>If the escaped name has 995 to 1,001 characters, shared holders also exclude each other.</remarks>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static LockTarget Shared(string name) => Shared(name, mayBeEmpty: false);

    internal static LockTarget Shared(string name, bool mayBeEmpty)
    {
        var path = LockFile.PathOf(name, mayBeEmpty);
        var shared = SharedBelow(path);

        // Released clients look for readers only in this directory. If a file does not fit there, a reader anywhere else would
        // be invisible to their writers, so it queues as a writer.
        return shared.Length + NumberLength <= DoozerPath.DefaultMaxLength
            ? new(name, path, shared, [path], 1)
            : Exclusive(name, mayBeEmpty);
    }

    /// <summary>A semaphore, held by some at a time. All must give the same number.</summary>
    /// <param name="name">Its name: not that of a lock, though they may be the same.</param>
    /// <param name="places">How many may hold it at once, at least 1.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static LockTarget Semaphore(string name, int places) => Semaphore(name, places, mayBeEmpty: false);

    internal static LockTarget Semaphore(string name, int places, bool mayBeEmpty)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(places, 1);
        var path = LockFile.SemaphorePathOf(name, mayBeEmpty);
        return new(name, path, path, [path], places);
    }

    /// <summary>The lock of a name, held by one at a time.</summary>
    public static implicit operator LockTarget(string name) => Exclusive(name);

    /// <summary>The same as a method.</summary>
    public static LockTarget FromString(string name) => Exclusive(name);

    private static string SharedBelow(string path) => DoozerPath.Combine(path, LockFile.Shared);
}
