using System.ComponentModel;

namespace Orleans.Doozer;

/// <summary>
/// Identifies a lock and the mode in which to acquire it. A string converts to the exclusive lock of that name.
/// </summary>
public sealed class LockTarget
{
    private const int NumberLength = 17;

    /// <summary>Creates a target for a serializer. Use the static methods instead.</summary>
    /// <exception cref="ArgumentException">The name is empty, or the number of places is less than 1.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public LockTarget(string name, bool isShared, int? places)
        : this(name, isShared, places, mayBeEmpty: false)
    {
    }

    private LockTarget(string name, bool isShared, int? places, bool mayBeEmpty)
    {
        Name = name;
        Places = places;
        if (places is { } count)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(count, 1, nameof(places));
            Directory = Path = LockFile.SemaphorePathOf(name, mayBeEmpty);
            BlockingDirectories = [Path];
            return;
        }

        IsShared = isShared;
        Path = LockFile.PathOf(name, mayBeEmpty);
        var shared = LockQueueFiles.SharedBelow(Path);

        // Released clients look for readers only in this directory. If a file does not fit there, a reader anywhere else would
        // be invisible to their writers, so it queues as a writer.
        if (isShared && shared.Length + NumberLength <= DoozerPath.DefaultMaxLength)
        {
            Directory = shared;
            BlockingDirectories = [Path];
        }
        else
        {
            Directory = Path;
            BlockingDirectories = [Path, shared];
        }
    }

    /// <summary>Gets the lock's name.</summary>
    public string Name { get; }

    /// <summary>Gets whether this is the shared (reader) side of a lock.</summary>
    public bool IsShared { get; }

    /// <summary>Gets a semaphore's maximum number of concurrent holders, or null for a lock.</summary>
    public int? Places { get; }

    /// <summary>Gets the directory that contains the lock's holders and waiters.</summary>
    public string Path { get; }

    /// <summary>Gets the directory to which a contender appends its file.</summary>
    internal string Directory { get; }

    /// <summary>Gets the directories in which earlier files block a contender.</summary>
    internal string[] BlockingDirectories { get; }

    /// <summary>Gets the maximum number of concurrent holders.</summary>
    internal int MaxHolders => Places ?? 1;

    /// <summary>Identifies an exclusive lock. The name can be any text.</summary>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static LockTarget Exclusive(string name) => Exclusive(name, mayBeEmpty: false);

    internal static LockTarget Exclusive(string name, bool mayBeEmpty) => new(name, isShared: false, places: null, mayBeEmpty);

    /// <summary>Identifies the shared (reader) side of a lock. Shared holders exclude only the exclusive holder.</summary>
    /// <remarks>If the escaped name has 995 to 1,001 characters, shared holders also exclude each other.</remarks>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static LockTarget Shared(string name) => Shared(name, mayBeEmpty: false);

    internal static LockTarget Shared(string name, bool mayBeEmpty) => new(name, isShared: true, places: null, mayBeEmpty);

    /// <summary>
    /// Identifies a semaphore with at most <paramref name="places"/> concurrent holders. All callers must pass the same number.
    /// </summary>
    /// <param name="name">The semaphore's name. A lock with the same name is unrelated.</param>
    /// <param name="places">The maximum number of concurrent holders, at least 1.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static LockTarget Semaphore(string name, int places) => Semaphore(name, places, mayBeEmpty: false);

    internal static LockTarget Semaphore(string name, int places, bool mayBeEmpty) =>
        new(name, isShared: false, places, mayBeEmpty);

    /// <summary>Converts a name to the exclusive lock of that name.</summary>
    public static implicit operator LockTarget(string name) => Exclusive(name);

    /// <summary>Identifies the exclusive lock with the given name.</summary>
    public static LockTarget FromString(string name) => Exclusive(name);
}
