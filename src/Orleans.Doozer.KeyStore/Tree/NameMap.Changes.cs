using System.Runtime.CompilerServices;

namespace Orleans.Doozer.KeyStore;

/// <content>Node updates: replacing an item, and splitting and merging so that all leaves stay at the same depth.</content>
internal sealed partial class NameMap
{
    /// <summary>A name that is not after any name in this subtree.</summary>
    private NameRange FirstName
    {
        get
        {
            var node = this;
            while (node.Height > 0)
            {
                node = node.Child(0);
            }

            return node._names[..1];
        }
    }

    /// <summary>Creates a leaf from sorted names and their files or directories.</summary>
    public static NameMap CreateLeaf(NameList names, object?[] items) => Create(names, items, page: null, height: 0, edit: 0);

    /// <summary>Creates the parent of adjacent nodes of one height.</summary>
    public static NameMap CreateParent(NameMap[] children, uint edit)
    {
        var names = NameList.Join(Array.ConvertAll(children, static child => child.FirstName));
        return Create(names, [.. children], page: null, children[0].Height + 1, edit);
    }

    /// <summary>Returns this node with a child or directory replaced by one that has the same names.</summary>
    public NameMap Replace(int index, NameMap equal, uint edit) => With(index, equal, countDelta: 0, edit);

    /// <summary>Creates a node that owns <paramref name="items"/>, in which null stands for a file in the page.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    private static NameMap Create(NameList names, object?[] items, byte[]? page, int height, uint edit)
    {
        var (hasItem, kept) = (0u, 0);
        var count = height == 0 ? items.Length : 0;

        // A span checks the array's element type once, instead of at each assignment.
        var slots = items.AsSpan();
        for (var i = 0; i < slots.Length; i++)
        {
            if (slots[i] is { } item)
            {
                hasItem |= 1u << i;
                slots[kept++] = item;
                count += height == 0 ? 0 : ((NameMap)item).Count;
            }
        }

        Array.Resize(ref items, kept);
        return new(names, page, hasItem, items!, height, count, edit);
    }

    /// <summary>Returns an item for each entry, with null for a file in the page.</summary>
    private object?[] CopyItems()
    {
        var items = new object?[Width];
        var slots = items.AsSpan();
        var next = 0;
        for (var i = 0; i < slots.Length; i++)
        {
            if (HasItem(i))
            {
                slots[i] = _items[next++];
            }
        }

        return items;
    }

    [MethodImpl(Compilation.HotInReplay)]
    private NameMap PutBelow(ReadOnlySpan<byte> name, object item, uint edit, out NameMap? right)
    {
        right = null;
        if (Height == 0)
        {
            var found = Search(name);
            return found >= 0 ? With(found, item, 0, edit) : Insert(~found, NameList.Of(name)[..], item, edit, out right);
        }

        var index = FindChild(name);
        var child = Child(index);
        var before = child.Count;
        var changed = child.PutBelow(name, item, edit, out var added);
        var node = With(index, changed, changed.Count - before, edit);
        return added is null ? node : node.Insert(index + 1, added.FirstName, added, edit, out right);
    }

    /// <summary>Removes a name and returns the remaining subtree, or null if it is empty.</summary>
    private NameMap? RemoveBelow(ReadOnlySpan<byte> name, uint edit)
    {
        if (Height == 0)
        {
            var found = Search(name);
            return found < 0 ? this : Without(found, edit);
        }

        var index = FindChild(name);
        var child = Child(index);
        var before = child.Count;
        var changed = child.RemoveBelow(name, edit);
        if (changed is null)
        {
            return Without(index, edit);
        }

        var node = With(index, changed, changed.Count - before, edit);
        return changed.Width < MinWidth && Width > 1 ? node.Merge(Math.Max(0, index - 1), edit) : node;
    }

    /// <summary>
    /// Returns this node with one item replaced. <paramref name="countDelta"/> is the resulting change in the number of names.
    /// </summary>
    [MethodImpl(Compilation.HotInReplay)]
    private NameMap With(int index, object item, int countDelta, uint edit)
    {
        var at = ItemIndex(index);
        if (!HasItem(index))
        {
            object[] more = [.. _items.AsSpan(0, at), item, .. _items.AsSpan(at)];
            return new(_names, _page, _hasItem | (1u << index), more, Height, Count, edit);
        }

        if (edit != 0 && _edit == edit)
        {
            _items[at] = item;
            Count += countDelta;
            return this;
        }

        var items = _items.AsSpan().ToArray();
        items[at] = item;
        return new(_names, _page, _hasItem, items, Height, Count + countDelta, edit);
    }

    /// <summary>Returns this node with an entry or child inserted, split in two if it is full.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    private NameMap Insert(int index, NameRange name, object item, uint edit, out NameMap? right)
    {
        var items = AllItems();
        var names = NameList.Join(_names[..index], name, _names[index..]);
        return Split(names, [.. items[..index], item, .. items[index..]], edit, out right);
    }

    private NameMap? Without(int index, uint edit)
    {
        if (Width == 1)
        {
            return null;
        }

        var items = AllItems();
        var names = NameList.Join(_names[..index], _names[(index + 1)..]);
        return Create(names, [.. items[..index], .. items[(index + 1)..]], _page, Height, edit);
    }

    private ReadOnlySpan<object?> AllItems() => _page is null ? _items : CopyItems();

    /// <summary>
    /// Merges a child with the next one, or rebalances them into two equal nodes if the result would be too wide.
    /// </summary>
    private NameMap Merge(int index, uint edit)
    {
        var (left, right) = (Child(index), Child(index + 1));

        // A node's first name is not used as a bound, but in the middle of the merged node it must be a valid one.
        var names = NameList.Join(left._names[..], right.FirstName, right._names[1..]);
        var joined = left.Split(names, [.. left.AllItems(), .. right.UnpackItems()], edit, out var rest);
        var node = With(index, joined, joined.Count - left.Count, edit);
        if (rest is null)
        {
            return node.Without(index + 1, edit)!;
        }

        var items = node.CopyItems();
        items[index + 1] = rest;
        var separators = NameList.Join(node._names[..(index + 1)], rest.FirstName, node._names[(index + 2)..]);
        return Create(separators, items, page: null, Height, edit);
    }

    /// <summary>Creates a node of this height and with this page, or two nodes if the items exceed the limit.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    private NameMap Split(NameList names, object?[] items, uint edit, out NameMap? right)
    {
        if (items.Length <= MaxWidth)
        {
            right = null;
            return Create(names, items, _page, Height, edit);
        }

        var half = (items.Length + 1) / 2;
        right = Create(NameList.Join(names[half..]), items[half..], _page, Height, edit);
        return Create(NameList.Join(names[..half]), items[..half], _page, Height, edit);
    }
}
