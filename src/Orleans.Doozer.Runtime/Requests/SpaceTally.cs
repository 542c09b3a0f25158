using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// Sums files by the entries of a directory, or by grain type, and keeps the largest groups. The files must arrive in walk order,
/// so that each entry is complete when the next begins, and the memory does not depend on their number.
/// </summary>
internal sealed class SpaceTally(string directory, bool groupsByType, int limit)
{
    // The files of further types count toward their directories.
    private const int MaxTypes = 1000;

    private static readonly Comparer<SpaceGroup> SmallestFirst = Comparer<SpaceGroup>.Create(static (left, right) =>
        left.Bytes != right.Bytes ? left.Bytes.CompareTo(right.Bytes) : string.CompareOrdinal(right.Path, left.Path));

    private readonly PriorityQueue<SpaceGroup, SpaceGroup> _largest = new(SmallestFirst);
    private readonly Dictionary<string, SpaceGroup> _types = new(StringComparer.Ordinal);
    private readonly SpaceAnswer _total = new();
    private SpaceGroup? _entry;

    public void Add(string path, int valueLength)
    {
        var bytes = path.Length + valueLength;
        var group = FindType(path) ?? FindEntry(path);
        group.Bytes += bytes;
        group.Files++;
        _total.Bytes += bytes;
        _total.Files++;
    }

    /// <summary>Returns the result. Call it once, after the last file.</summary>
    public SpaceAnswer Complete()
    {
        Rank(_entry);
        foreach (var type in _types.Values)
        {
            Rank(type);
        }

        _total.Groups.AddRange(_largest.UnorderedItems.Select(static item => item.Element).OrderDescending(SmallestFirst));
        return _total;
    }

    private SpaceGroup? FindType(string path)
    {
        // The directory of a single grain lists its files instead.
        if (!groupsByType || OrleansFiles.FindTypeGlob(path) is not { } glob || !DoozerPath.IsAtOrBelow(glob, directory))
        {
            return null;
        }

        if (!_types.TryGetValue(glob, out var type) && _types.Count < MaxTypes)
        {
            type = new() { Path = glob, GrainType = OrleansFiles.TypeOf(glob) };
            _types.Add(glob, type);
        }

        return type;
    }

    private SpaceGroup FindEntry(string path)
    {
        if (_entry is null || !DoozerPath.IsAtOrBelow(path, _entry.Path))
        {
            Rank(_entry);
            var end = path.IndexOf('/', Math.Min(directory.Length + 1, path.Length));
            _entry = new() { Path = end < 0 ? path : path[..end], Directory = end >= 0 };
        }

        return _entry;
    }

    private void Rank(SpaceGroup? group)
    {
        if (group is null)
        {
            return;
        }

        if (_largest.Count < limit)
        {
            _largest.Enqueue(group, group);
            return;
        }

        _largest.EnqueueDequeue(group, group);
    }
}
