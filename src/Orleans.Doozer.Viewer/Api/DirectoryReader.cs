using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Reads directories as one caller sees them. An access token sees only the names that lead to its files.</summary>
internal sealed class DirectoryReader(StoreView view, Principal? token, bool includeValues)
{
    private readonly PermittedTree? _permitted = token is null ? null : new(token, view);

    /// <summary>Returns the number of entries, which is 0 for anything but a directory.</summary>
    public int Count(string directory) => Stat(directory) is { IsDirectory: true } stat ? stat.Length : 0;

    /// <summary>Lists the entries after a name, or after skipping <paramref name="offset"/> of them.</summary>
    /// <exception cref="ViewerException">There is no such directory.</exception>
    public TreeReply List(string directory, string? after, int offset, int limit)
    {
        if (IsPartial(directory))
        {
            var names = _permitted!.List(directory) ?? throw NoDirectory(directory);
            var rest = names.Skip(offset).Where(name => string.CompareOrdinal(name, after) > 0).ToList();
            return Reply(directory, names.Count, rest.Take(limit), rest.Count > limit);
        }

        var stat = view.Stat(directory);
        if (!stat.IsDirectory)
        {
            throw stat.IsFile ? ViewerException.NotFound($"{directory} is a file, not a directory") : NoDirectory(directory);
        }

        if (offset > 0)
        {
            // An offset past the end gives an empty page, because U+FFFF sorts after every name.
            after = view.TryGetName(directory, offset - 1, out var before) ? before : "\uFFFF";
        }

        var page = view.List(directory, after, limit);
        return Reply(directory, stat.Length, page.Names, page.More);
    }

    /// <summary>Returns the JSON representation of a directory's entry.</summary>
    public TreeEntry Describe(string directory, string name)
    {
        var path = DoozerPath.Combine(directory, name);
        var stat = Stat(path);
        if (!stat.IsFile)
        {
            return stat.IsDirectory ? new(name, "directory", null, stat.Length) : new(name, "missing");
        }

        ValuePreview? value = includeValues ? ValuePreview.Of(view.Get(path).Value.Span, ValuePreview.ListBytes) : null;
        return new(name, "file", stat.Revision.Value, stat.Length, value?.Encoding, value?.Value, value?.Truncated);
    }

    private DoozerStat Stat(string path)
    {
        var stat = view.Stat(path);
        if (token is null || (stat.IsFile ? token.Covers(path) : !IsPartial(path)))
        {
            return stat;
        }

        // A directory whose own name the token may read exists for it, even if nothing in it does.
        var permitted = _permitted!.Stat(path);
        return stat.IsDirectory && token.Covers(path) ? new(Revision.Directory, permitted.Length) : permitted;
    }

    private bool IsPartial(string directory) => token?.AuthorizeList(directory) is not null;

    private TreeReply Reply(string directory, int count, IEnumerable<string> names, bool more) =>
        new(view.Revision.Value, directory, count, more, [.. names.Select(name => Describe(directory, name))]);

    private ViewerException NoDirectory(string directory) =>
        ViewerException.NotFound($"{directory} does not exist at revision {view.Revision}");
}
