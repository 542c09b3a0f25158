using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The files in and below one directory at one revision. It refers to that part of the immutable tree, so it costs no copy and
/// keeps no other directory in memory.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Subtree
{
    private readonly string _path;
    private readonly NameMap? _files;
    private readonly AuthorTable _authors;

    private Subtree(string path, NameMap? files, Revision revision, AuthorTable authors) =>
        (_path, _files, Revision, _authors) = (path, files, revision, authors);

    /// <summary>Gets the revision of the store that the files were taken from.</summary>
    public Revision Revision { get; }

    /// <summary>Returns all files of a state.</summary>
    public static Subtree Of(StoreView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        return new(DoozerPath.Root, view.Root, view.Revision, view.Authors);
    }

    /// <summary>Returns the files of a directory, which must be this one or below it.</summary>
    public Subtree Below(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (path == _path)
        {
            return this;
        }

        var relative = _path == DoozerPath.Root ? path : path.AsSpan(_path.Length);
        return new(path, FileTree.Find(_files, relative, out _).Directory, Revision, _authors);
    }

    /// <summary>Returns the same files at a later revision, up to which they did not change.</summary>
    public Subtree At(Revision revision) => revision > Revision ? new(_path, _files, revision, _authors) : this;

    /// <inheritdoc cref="StoreView.WalkSteps"/>
    public IEnumerable<DoozerEntry?> WalkSteps(Glob glob)
    {
        // A walk starts at the root, so the directory gets ancestors that contain nothing else.
        var root = _files;
        for (var end = _path.Length; end > 1 && root is not null;)
        {
            var slash = _path.LastIndexOf('/', end - 1);
            root = NameMap.Put(null, _path.AsSpan((slash + 1)..end), root, edit: 0);
            end = slash;
        }

        return new WalkPlan(glob).WalkSteps(root, null).Select(found => found.File.ToEntry(found.Path, _authors.Names));
    }
}
