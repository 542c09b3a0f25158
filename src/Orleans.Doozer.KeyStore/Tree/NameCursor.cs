namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Iterates over a <see cref="NameMap"/> in order, starting at a given name. A step takes amortized O(1) time.
/// </summary>
internal sealed class NameCursor
{
    // The nodes from the root to a leaf, each with the next index to visit.
    private readonly Stack<(NameMap Node, int Next)> _path = new();

    /// <summary>Positions the cursor before the first name at or after <paramref name="from"/>.</summary>
    public NameCursor(NameMap? map, ReadOnlySpan<char> from = default)
    {
        while (map is { Height: > 0 })
        {
            var child = map.IndexFrom(from);
            _path.Push((map, child + 1));
            map = map.Child(child);
        }

        if (map is not null)
        {
            _path.Push((map, map.IndexFrom(from)));
        }
    }

    /// <summary>Advances to the next file or directory. The name is ASCII.</summary>
    public bool TryNext(out ReadOnlySpan<byte> name, out TreeEntry entry)
    {
        while (_path.TryPop(out var at))
        {
            if (at.Next == at.Node.Width)
            {
                continue;
            }

            _path.Push((at.Node, at.Next + 1));
            if (at.Node.Height == 0)
            {
                name = at.Node.NameAt(at.Next);
                entry = at.Node.EntryAt(at.Next);
                return true;
            }

            _path.Push((at.Node.Child(at.Next), 0));
        }

        name = default;
        entry = default;
        return false;
    }
}
