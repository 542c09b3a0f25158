namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The entries of one directory, as a persistent B+ tree sorted by ordinal name. It is immutable once published: a change
/// copies the path to its entry and shares the rest. The leaves hold the entries. For each child but the first, an inner node
/// holds a separator that is at or before the child's names and after the previous child's. A million names are five nodes
/// deep, so a lookup has few cache misses, and the garbage collector marks one node per 20 entries.
/// </summary>
/// <remarks>An instance is a node with its subtree, and null is the empty map. Changes that are published together share a
/// unique <em>edit</em> number. A node created in the current edit is not shared yet, so its items are replaced in place. Edit
/// 0 always copies. Arrays have no spare capacity. A key array is never modified, and is shared by all nodes that differ only
/// in their items.</remarks>
internal sealed partial class NameMap
{
    /// <summary>
    /// The maximum width of a node. Every node but the root has at least a quarter of it. With 16, a large store uses 5% less
    /// memory, and writes are no faster.
    /// </summary>
    public const int MaxWidth = 32;

    private const int MinWidth = MaxWidth / 4;

    private readonly uint _edit;
    private readonly int _nameStart;
    private readonly NameKey[] _keys;
    private readonly object[] _items;

    private NameMap(NameKey[] keys, object[] items, int height, int nameStart, int count, uint edit)
    {
        _edit = edit;
        _nameStart = nameStart;
        _keys = keys;
        _items = items;
        Height = height;
        Count = count;
    }

    /// <summary>The names in this subtree.</summary>
    public int Count { get; private set; }

    /// <summary>How many levels of nodes are below this one; 0 for a leaf.</summary>
    public int Height { get; }

    /// <summary>The entries or children of this node alone.</summary>
    public int Width => _keys.Length;

    /// <summary>Finds the item with a name, or returns null.</summary>
    public static object? Find(NameMap? map, ReadOnlySpan<char> name) => Find(map, name, out _);

    /// <summary>Finds the item with a name and the string stored as its key, or returns null.</summary>
    public static object? Find(NameMap? map, ReadOnlySpan<char> name, out string? key)
    {
        key = null;
        if (map is null)
        {
            return null;
        }

        var head = new NamePrefix(name);
        while (map.Height > 0)
        {
            map = map.Child(map.FindChild(name, head));
        }

        var index = map.Search(name, head);
        if (index < 0)
        {
            return null;
        }

        key = map._keys[index].Path;
        return map._items[index];
    }

    /// <summary>Gets the name at a zero-based index, or returns false if the index is out of range.</summary>
    public static bool TryGetName(NameMap? map, int index, out string name)
    {
        name = "";
        if (map is null || index < 0 || index >= map.Count)
        {
            return false;
        }

        while (map.Height > 0)
        {
            var child = 0;
            for (; index >= map.Child(child).Count; child++)
            {
                index -= map.Child(child).Count;
            }

            map = map.Child(child);
        }

        name = map.NameAt(index).ToString();
        return true;
    }

    /// <summary>Counts the names that precede a name, which need not be in the map.</summary>
    public static int CountBefore(NameMap? map, ReadOnlySpan<char> name)
    {
        var count = 0;
        var head = new NamePrefix(name);
        while (map is { Height: > 0 })
        {
            var child = map.FindChild(name, head);
            for (var i = 0; i < child; i++)
            {
                count += map.Child(i).Count;
            }

            map = map.Child(child);
        }

        var index = map?.Search(name, head) ?? 0;
        return count + (index < 0 ? ~index : index);
    }

    /// <summary>Adds or replaces an entry.</summary>
    /// <param name="map">The map before.</param>
    /// <param name="path">A path through or to the entry. If it ends at the entry, the string becomes a new entry's key, so a
    /// file's key is its path.</param>
    /// <param name="start">The offset at which the name starts, which is the same throughout one map.</param>
    /// <param name="end">The offset at which the name ends.</param>
    /// <param name="item">A file (<see cref="StoredFile.Item"/>) or a directory (<see cref="NameMap"/>, so a directory is never
    /// empty).</param>
    /// <param name="edit">The edit number.</param>
    public static NameMap Put(NameMap? map, string path, int start, int end, object item, uint edit)
    {
        if (map is null)
        {
            return new([KeyOf(path, start, end)], [item], height: 0, start, count: 1, edit);
        }

        var left = map.PutBelow(path, end, new(path.AsSpan(start..end)), item, edit, out var right);
        return right is null ? left : Create([left.FirstKey, right.FirstKey], [left, right], left.Height + 1, start, edit);
    }

    /// <summary>Removes an entry that is here.</summary>
    public static NameMap? Remove(NameMap? map, ReadOnlySpan<char> name, uint edit)
    {
        var rest = map?.RemoveBelow(name, new(name), edit);
        while (rest is { Height: > 0, Width: 1 })
        {
            rest = rest.Child(0);
        }

        return rest;
    }

    /// <summary>
    /// Returns an entry's name, or a child's separator. The separator is a lower bound for every child but the first.
    /// </summary>
    internal ReadOnlySpan<char> NameAt(int index) => KeyAt(index).AsSpan(_nameStart);

    /// <summary>Returns the string that ends with the name. For a file, it is the path.</summary>
    internal string KeyAt(int index) => _keys[index].Path;

    /// <summary>Returns a leaf's file or directory, or an inner node's child.</summary>
    internal object ItemAt(int index) => _items[index];

    internal NameMap Child(int index) => (NameMap)_items[index];

    /// <summary>Returns the index of the only child that can contain a name.</summary>
    internal int FindChild(ReadOnlySpan<char> name, in NamePrefix head)
    {
        // The first child holds everything before the second. Its own key is stale if smaller names were added since.
        var index = Search(name, head, first: 1);
        return index >= 0 ? index : ~index - 1;
    }

    /// <summary>Where a name is among the keys, or the complement of where it would be.</summary>
    internal int Search(ReadOnlySpan<char> name, in NamePrefix head, int first = 0)
    {
        var (low, high) = (first, _keys.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            var order = _keys[middle].CompareTo(name, head, _nameStart);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
        }

        return ~low;
    }

    private static NameKey KeyOf(string path, int start, int end) => new(end == path.Length ? path : path[..end], start);
}
