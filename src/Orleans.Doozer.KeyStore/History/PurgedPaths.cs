using System.Collections.Concurrent;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The paths whose history was purged, each with the revision of its last purge, which hides all earlier changes at and below it.
/// One thread writes, and any number read. An operation takes time only in proportion to its path's depth.
/// </summary>
internal sealed class PurgedPaths
{
    private const int Buckets = 1024;

    private readonly ConcurrentDictionary<string, Revision> _paths = new(StringComparer.Ordinal);
    private readonly Queue<KeyValuePair<string, Revision>> _oldestFirst = new();

    // The last purge at or below each directory, by the directory's hash. A collision only makes a reader search further.
    private readonly long[] _lastBelow = new long[Buckets];
    private long _last;

    /// <summary>Adds the newest purge.</summary>
    public void Add(string path, Revision purge)
    {
        _paths[path] = purge;
        _oldestFirst.Enqueue(new(path, purge));
        for (var directory = path.AsSpan(); !directory.IsEmpty; directory = ParentOf(directory))
        {
            Volatile.Write(ref BucketOf(directory), purge.Value);
        }

        Volatile.Write(ref _last, purge.Value);
    }

    /// <summary>Forgets the purges that have left the history, as have the changes that they hide.</summary>
    public void Forget(Revision through)
    {
        while (_oldestFirst.TryPeek(out var oldest) && oldest.Value <= through)
        {
            // A path that was purged again has another revision, and stays.
            _paths.TryRemove(_oldestFirst.Dequeue());
        }
    }

    /// <summary>Determines whether a change of a file is hidden.</summary>
    public bool Hides(string path, Revision change) => change.Value < Volatile.Read(ref _last) && change < LastAtOrAbove(path);

    /// <summary>Returns a revision from which on no change at or below a path is hidden.</summary>
    public Revision FindEnd(string scope) => Revision.Max(LastAtOrAbove(scope), new(Volatile.Read(ref BucketOf(scope))));

    /// <summary>Returns a path's directory, which is empty for the root.</summary>
    private static ReadOnlySpan<char> ParentOf(ReadOnlySpan<char> path)
    {
        if (path.Length == 1)
        {
            return [];
        }

        return path[..Math.Max(path.LastIndexOf('/'), 1)];
    }

    private Revision LastAtOrAbove(string path)
    {
        var paths = _paths.GetAlternateLookup<ReadOnlySpan<char>>();
        Revision last = default;
        for (var directory = path.AsSpan(); !directory.IsEmpty; directory = ParentOf(directory))
        {
            if (paths.TryGetValue(directory, out var purge))
            {
                last = Revision.Max(last, purge);
            }
        }

        return last;
    }

    private ref long BucketOf(ReadOnlySpan<char> directory) =>
        ref _lastBelow[(uint)string.GetHashCode(directory, StringComparison.Ordinal) % Buckets];
}
