namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// The directories of one store that have a grain or may get one. Their number follows the node's memory budget. The tree's lock
/// guards it.
/// </summary>
internal sealed class DirectoryTable(MemoryBudget memory)
{
    // A directory with its grain's activation.
    private const int DirectoryBytes = 3072;
    private readonly Dictionary<string, WatchedDirectory> _directories = new(StringComparer.Ordinal);

    // The directories without a subscription, least recently used first.
    private readonly LinkedList<WatchedDirectory> _unwatched = [];

    public Dictionary<string, WatchedDirectory>.ValueCollection All => _directories.Values;

    public IReadOnlyCollection<WatchedDirectory> Unwatched => _unwatched;

    /// <summary>
    /// Determines whether a path is below a directory. "/" counts as below the root, because it is the path of a no-op.
    /// </summary>
    public static bool IsBelow(string path, string directory) => directory.Length <= 1
        || (path.Length > directory.Length && path[directory.Length] == '/'
            && path.StartsWith(directory, StringComparison.Ordinal));

    public WatchedDirectory? Find(string path) => _directories.GetValueOrDefault(path);

    /// <summary>Returns the first directory on a path below <paramref name="parent"/>, or the topmost one for null.</summary>
    public WatchedDirectory? FindNext(string path, WatchedDirectory? parent)
    {
        // The cost depends on the depth of the path, not on the number of directories.
        var byPrefix = _directories.GetAlternateLookup<ReadOnlySpan<char>>();
        for (var length = NextLevel(path, parent?.Path.Length ?? 0); length > 0; length = NextLevel(path, length))
        {
            if (byPrefix.TryGetValue(path.AsSpan(0, length), out var directory))
            {
                return directory;
            }
        }

        return null;
    }

    /// <summary>Returns a path's directory, and creates it if necessary. Returns null if the budget has no room.</summary>
    public WatchedDirectory? TryOpen(string path)
    {
        if (Find(path) is { } known)
        {
            return known;
        }

        // The root serves the subscriptions that no other directory can, so it is never refused.
        if (path == DoozerPath.Root)
        {
            memory.Directories.Add(DirectoryBytes);
        }
        else if (!TryReserve())
        {
            return null;
        }

        var directory = new WatchedDirectory(path, memory.WatchBuffers);
        _directories.Add(path, directory);
        return directory;
    }

    /// <summary>Returns a path's directory or, if the budget has no room for it, its nearest ancestor.</summary>
    public WatchedDirectory OpenNearest(string path)
    {
        if (TryOpen(path) is { } directory)
        {
            return directory;
        }

        WatchedDirectory? nearest = null;
        while (FindNext(path, nearest) is { } deeper)
        {
            nearest = deeper;
        }

        return nearest ?? TryOpen(DoozerPath.Root)!;
    }

    /// <summary>Records a use of a directory. It must follow every open and every change of the subscriptions.</summary>
    public void Touch(WatchedDirectory directory)
    {
        directory.WasUsed = true;
        if (directory.Unwatched?.List is not null)
        {
            _unwatched.Remove(directory.Unwatched);
        }

        if (directory.Subscriptions.Count == 0)
        {
            _unwatched.AddLast(directory.Unwatched ??= new(directory));
        }
    }

    /// <summary>Retires a directory if it has no subscription, and was not used since the previous call.</summary>
    public void RetireIfUnused(WatchedDirectory directory)
    {
        if (directory.Unwatched?.List is not null && !directory.WasUsed)
        {
            TryRetire(directory);
        }

        directory.WasUsed = false;
    }

    /// <summary>Returns the length of the next deeper directory on a path, or -1 if there is none.</summary>
    private static int NextLevel(string path, int length)
    {
        if (length == 0)
        {
            return 1;
        }

        return length < path.Length ? path.IndexOf('/', length + 1) : -1;
    }

    private bool TryReserve()
    {
        if (memory.Directories.TryReserve(DirectoryBytes))
        {
            return true;
        }

        return _unwatched.First is { } oldest && TryRetire(oldest.Value) && memory.Directories.TryReserve(DirectoryBytes);
    }

    private bool TryRetire(WatchedDirectory directory)
    {
        // Later changes would overtake those that the directory has yet to pass on to its children.
        if (directory.IsSending)
        {
            return false;
        }

        _unwatched.Remove(directory.Unwatched!);
        _directories.Remove(directory.Path);
        memory.Directories.Release(DirectoryBytes);
        directory.Activation?.Deactivate();
        directory.Bind(null);
        return true;
    }
}
