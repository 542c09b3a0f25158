using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>Builds a view from the current files that are unchanged and the earlier versions of the others.</summary>
internal sealed class PastViewBuilder(AuthorNames names, Revision revision, Slot position)
{
    private readonly TreeBuilder _unchanged = new(new(names));
    private readonly List<(string Path, StoredFile File)> _earlier = [];
    private readonly SortedDictionary<string, int> _ids = new(StringComparer.Ordinal);
    private AuthorNames _names = names;

    /// <summary>Adds a current file. These files must arrive in walking order.</summary>
    public void Keep(string path, StoredFile file) => _unchanged.Add(path, file);

    /// <summary>Adds an earlier version, in any order.</summary>
    public void Add(DoozerEntry file) =>
        _earlier.Add((file.Path, new(file.Value.Span, file.Revision, default, new(file.TimeMs, IdOf(file.Author)))));

    public StoreView Build()
    {
        var view = _unchanged.Build(revision, position);
        foreach (var (path, file) in _earlier)
        {
            view = new HistoryRecord(DoozerEventKind.Set, path, file, default, revision, position).ApplyTo(view);
        }

        return view.With(new AuthorTable(_names));
    }

    // The store may have evicted the name or assigned it a new id, so it gets an id after all of the store's.
    private int IdOf(string? author)
    {
        if (author is null)
        {
            return 0;
        }

        if (!_ids.TryGetValue(author, out var id) && _names.List.Count < Stamp.MaxAuthor)
        {
            id = _names.List.Count + 1;
            _ids.Add(author, id);
            _names = _names.With(id, new(author, default));
        }

        return id;
    }
}
