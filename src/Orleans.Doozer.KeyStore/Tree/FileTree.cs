using System.Runtime.CompilerServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The file tree, as functions over directories that are immutable once published. A directory is a <see cref="NameMap"/>, and
/// null is the empty root. Paths must be valid (<see cref="DoozerPath"/>), which limits their depth, and the recursion here, to
/// 512.
/// </summary>
internal static class FileTree
{
    /// <summary>
    /// Finds the file or directory at a path. The entry is missing if there is none, or for an empty root.
    /// <paramref name="belowFile"/> is true if an ancestor of the path is a file.
    /// </summary>
    [MethodImpl(Compilation.HotInReplay)]
    public static TreeEntry Find(NameMap? root, ReadOnlySpan<char> path, out bool belowFile)
    {
        belowFile = false;
        var entry = new TreeEntry(root);
        var rest = path[1..];
        while (entry.Item is not null && !rest.IsEmpty)
        {
            if (entry.Directory is not { } directory)
            {
                belowFile = true;
                return default;
            }

            entry = NameMap.Find(directory, TakeName(ref rest));
        }

        return entry;
    }

    /// <summary>Writes a file and creates its missing directories. No ancestor of the path may be a file.</summary>
    public static NameMap Put(NameMap? root, string path, StoredFile file, uint edit) => Put(root, path, start: 1, file, edit);

    /// <summary>Removes a file that exists, and the directories that it leaves empty.</summary>
    public static NameMap? Remove(NameMap? root, string path, uint edit) => Remove(root, path, start: 1, edit);

    [MethodImpl(Compilation.HotInReplay)]
    private static NameMap Put(NameMap? directory, string path, int start, StoredFile file, uint edit)
    {
        var slash = path.IndexOf('/', start);
        if (slash < 0)
        {
            return NameMap.Put(directory, path.AsSpan(start), file.Item, edit);
        }

        var below = NameMap.Find(directory, path.AsSpan(start..slash)).Directory;
        return NameMap.Put(directory, path.AsSpan(start..slash), Put(below, path, slash + 1, file, edit), edit);
    }

    private static NameMap? Remove(NameMap? directory, string path, int start, uint edit)
    {
        var slash = path.IndexOf('/', start);
        var name = path.AsSpan(start, (slash < 0 ? path.Length : slash) - start);
        if (slash > 0 && Remove(NameMap.Find(directory, name).Directory, path, slash + 1, edit) is { } remaining)
        {
            return NameMap.Put(directory, name, remaining, edit);
        }

        return NameMap.Remove(directory, name, edit);
    }

    private static ReadOnlySpan<char> TakeName(ref ReadOnlySpan<char> rest)
    {
        var slash = rest.IndexOf('/');
        var name = slash < 0 ? rest : rest[..slash];
        rest = slash < 0 ? default : rest[(slash + 1)..];
        return name;
    }
}
