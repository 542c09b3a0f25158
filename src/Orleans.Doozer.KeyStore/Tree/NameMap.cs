using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The entries of one directory, as a persistent B+ tree sorted by ordinal name. It is immutable once published: a change
/// copies the path to its entry and shares the rest. The leaves hold the entries. For each child but the first, an inner node
/// holds a separator that is at or before the child's names and after the previous child's. A million names are five nodes
/// deep, so a lookup has few cache misses, and the garbage collector marks one node per 20 entries.
/// </summary>
/// <remarks>An instance is a node with its subtree, and null is the empty map. Changes that are published together share a
/// unique <em>edit</em> number. A node created in the current edit is not shared yet, so its items are replaced in place. Edit
/// 0 always copies. Arrays have no spare capacity. The names are never modified, and are shared by all nodes that differ only
/// in their items.</remarks>
internal sealed partial class NameMap
{
    /// <summary>
    /// The maximum width of a node. Every node but the root has at least a quarter of it. It must not exceed the bits of
    /// <see cref="_hasItem"/>.
    /// </summary>
    public const int MaxWidth = 32;

    private const int MinWidth = MaxWidth / 4;

    private readonly uint _edit;
    private readonly NameList _names;
    private readonly byte[]? _page;

    // Bit i is set if entry i has an item; otherwise it is a file in the page. Omitting those makes a copy of the node smaller.
    private readonly uint _hasItem;
    private readonly object[] _items;
    private readonly byte _width;
    private readonly byte _height;

    private NameMap(NameList names, byte[]? page, uint hasItem, object[] items, int height, int count, uint edit)
    {
        _edit = edit;
        _names = names;
        _page = items.Length < names.Length ? page : null;
        _hasItem = hasItem;
        _items = items;
        _width = (byte)names.Length;
        _height = (byte)height;
        Count = count;
    }

    /// <summary>The names in this subtree.</summary>
    public int Count { get; private set; }

    /// <summary>How many levels of nodes are below this one; 0 for a leaf.</summary>
    public int Height => _height;

    /// <summary>The entries or children of this node alone.</summary>
    public int Width => _width;

    /// <summary>Finds the entry with a name, which may be missing.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    public static TreeEntry Find(NameMap? map, ReadOnlySpan<char> name)
    {
        if (map is null)
        {
            return default;
        }

        var key = NameList.Narrow(name, stackalloc byte[NameList.BufferLength(name)]);
        while (map.Height > 0)
        {
            map = map.Child(map.FindChild(key));
        }

        var index = map.Search(key);
        return index < 0 ? default : map.EntryAt(index);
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

        name = Encoding.ASCII.GetString(map.NameAt(index));
        return true;
    }

    /// <summary>Counts the names that precede a name, which need not be in the map.</summary>
    public static int CountBefore(NameMap? map, ReadOnlySpan<char> name)
    {
        var count = 0;
        while (map is { Height: > 0 })
        {
            var child = map.IndexFrom(name);
            for (var i = 0; i < child; i++)
            {
                count += map.Child(i).Count;
            }

            map = map.Child(child);
        }

        return count + (map?.IndexFrom(name) ?? 0);
    }

    /// <summary>Adds or replaces an entry.</summary>
    /// <param name="map">The map before.</param>
    /// <param name="name">A valid name.</param>
    /// <param name="item">A file (<see cref="StoredFile.Item"/>) or a directory (<see cref="NameMap"/>, so a directory is never
    /// empty).</param>
    /// <param name="edit">The edit number.</param>
    [MethodImpl(Compilation.HotInReplay)]
    public static NameMap Put(NameMap? map, ReadOnlySpan<char> name, object item, uint edit)
    {
        var key = NameList.Narrow(name, stackalloc byte[NameList.BufferLength(name)]);
        if (map is null)
        {
            return Create(NameList.Of(key), [item], page: null, height: 0, edit);
        }

        var left = map.PutBelow(key, item, edit, out var right);
        return right is null ? left : CreateParent([left, right], edit);
    }

    /// <summary>Removes an entry that is here.</summary>
    public static NameMap? Remove(NameMap? map, ReadOnlySpan<char> name, uint edit)
    {
        var key = NameList.Narrow(name, stackalloc byte[NameList.BufferLength(name)]);
        var rest = map?.RemoveBelow(key, edit);
        while (rest is { Height: > 0, Width: 1 })
        {
            rest = rest.Child(0);
        }

        return rest;
    }

    /// <summary>
    /// Returns an entry's name, or a child's separator. The separator is a lower bound for every child but the first.
    /// </summary>
    internal ReadOnlySpan<byte> NameAt(int index) => _names[index];

    /// <summary>Returns a leaf's file or directory, or an inner node's child.</summary>
    internal TreeEntry EntryAt(int index) =>
        HasItem(index) ? new(_items[ItemIndex(index)]) : new(_page, _names.FileOffsetAt(index));

    internal NameMap Child(int index) => (NameMap)_items[index];

    /// <summary>Returns the index of the only child that can contain a name.</summary>
    private int FindChild(ReadOnlySpan<byte> name)
    {
        // The first child holds everything before the second. Its own separator is stale if smaller names were added since.
        var index = _names.Search(name, first: 1);
        return index >= 0 ? index : ~index - 1;
    }

    /// <summary>Returns the index of a name in a leaf, or the complement of where it would be.</summary>
    private int Search(ReadOnlySpan<byte> name) => _names.Search(name);

    /// <summary>Returns the index of the first child or entry that is not entirely before a name.</summary>
    internal int IndexFrom(ReadOnlySpan<char> name)
    {
        var key = NameList.Narrow(name, stackalloc byte[NameList.BufferLength(name)]);
        var index = Height > 0 ? FindChild(key) : Search(key);
        return index < 0 ? ~index : index;
    }

    private bool HasItem(int index) => (_hasItem & (1u << index)) != 0;

    private int ItemIndex(int index) => BitOperations.PopCount(_hasItem & ((1u << index) - 1));
}
