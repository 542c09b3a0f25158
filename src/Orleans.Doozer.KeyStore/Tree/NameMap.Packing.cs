namespace Orleans.Doozer.KeyStore;

/// <content>Packs the small files of a leaf into one array, its page (see <see cref="Defragmenter"/>).</content>
internal sealed partial class NameMap
{
    /// <summary>
    /// Returns an equal node that shares no array with this one, apart from its subtrees and large files. The small files of a
    /// leaf move to a new page.
    /// </summary>
    public NameMap Repack(uint edit)
    {
        var names = NameList.Join(_names[..]);
        var items = CopyItems();
        var bytes = 0;
        for (var i = 0; i < Width; i++)
        {
            bytes += EntryAt(i).File.PackedBytes;
        }

        var page = bytes == 0 ? null : GC.AllocateUninitializedArray<byte>(bytes);
        var used = 0;
        for (var i = 0; i < Width; i++)
        {
            var file = EntryAt(i).File;
            if (file.PackedBytes > 0)
            {
                names.SetFileOffset(i, file.PackInto(page!, ref used));
                items[i] = null;
            }
        }

        return Create(names, items, page, Height, edit);
    }

    /// <summary>Returns all items, with a copy of each packed file, so that they do not depend on this node's page.</summary>
    private object?[] UnpackItems()
    {
        var items = CopyItems();
        for (var i = 0; i < items.Length; i++)
        {
            items[i] ??= EntryAt(i).File.Item;
        }

        return items;
    }
}
