using System.Runtime.InteropServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>Builds a <see cref="NameMap"/> bottom-up from sorted entries, in linear time.</summary>
/// <param name="nameStart">The offset at which the name starts in each key.</param>
/// <param name="packs">Whether small files are packed into pages.</param>
internal sealed class NameMapBuilder(int nameStart, bool packs)
{
    // This width leaves room for insertions.
    private const int Width = NameMap.MaxWidth * 3 / 4;
    private readonly List<KeyValuePair<string, object>> _entries = [];
    private readonly List<NameMap> _leaves = [];

    /// <summary>Gets the key that was added last, or null.</summary>
    public string? LastKey => _entries.Count > 0 ? _entries[^1].Key : null;

    /// <summary>Adds a file or directory whose key follows <see cref="LastKey"/>.</summary>
    public void Add(string key, object item)
    {
        // Leaves are built early, so that the keys and unpacked files of a large directory never exist all at once.
        if (_entries.Count == 2 * Width)
        {
            AddLeaf(..Width);
            _entries.RemoveRange(0, Width);
        }

        _entries.Add(new(key, item));
    }

    /// <summary>Returns the map, or null if it is empty. No entry may be added afterward.</summary>
    public NameMap? Build()
    {
        foreach (var range in Divide(_entries.Count))
        {
            AddLeaf(range);
        }

        var nodes = _leaves.ToArray();
        while (nodes.Length > 1)
        {
            var children = nodes;
            nodes = [.. Divide(children.Length).Select(range => NameMap.CreateParent(children[range], edit: 0))];
        }

        return nodes.FirstOrDefault();
    }

    private static IEnumerable<Range> Divide(int items)
    {
        var nodes = (items + Width - 1) / Width;
        for (var i = 0L; i < nodes; i++)
        {
            yield return (int)(items * i / nodes)..(int)(items * (i + 1) / nodes);
        }
    }

    private void AddLeaf(Range range)
    {
        var entries = CollectionsMarshal.AsSpan(_entries)[range];
        var items = new object?[entries.Length];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = entries[i].Value;
        }

        var leaf = NameMap.CreateLeaf(NameList.Of(entries, nameStart), items);
        _leaves.Add(packs ? leaf.Repack(edit: 0) : leaf);
    }
}
