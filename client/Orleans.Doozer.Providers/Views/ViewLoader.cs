using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Loads a view, and applies the store's changes to it. It runs one step at a time, and a step that fails loses no progress.
/// </summary>
/// <remarks>
/// The table has the states of its revision, with two exceptions: those after the last loaded page, and those whose value at that
/// revision a purge has erased. Later changes replace the latter, and a step returns the table only if neither remains.
/// </remarks>
internal sealed class ViewLoader(StateSource source, IViewStore store, RowProjector rows)
{
    private const int ConcurrentReads = 256;

    // A purged change has only the hash of its path. This has the name of each row and of each unreadable state.
    private readonly Dictionary<UInt128, string> _namesByHash = [];
    private volatile ViewTable _table = ViewTable.Empty;
    private volatile bool _isLoaded;
    private string? _cluster;
    private string? _after;

    /// <summary>Gets the newest table, which may be incomplete. Any thread may read it.</summary>
    public ViewTable Table => _table;

    /// <inheritdoc cref="ViewTable.IsUnique"/>
    public bool IsUnique { get; init; }

    public bool IsLoaded => _isLoaded;

    /// <summary>Catches up, and loads one more page. A load therefore needs only the history since its previous page.</summary>
    /// <returns>The complete table of a revision that was the newest during this call, or null if more steps are needed.</returns>
    public async Task<ViewTable?> StepAsync(CancellationToken cancellationToken)
    {
        var now = await store.ReadStatusAsync(cancellationToken).ConfigureAwait(false);
        if (_cluster is null || _cluster != now.Cluster)
        {
            Restart(now);
        }

        try
        {
            await CatchUpAsync(now, cancellationToken).ConfigureAwait(false);
            await RetryUnreadableAsync(cancellationToken).ConfigureAwait(false);
            if (_isLoaded)
            {
                return _table;
            }

            await LoadPageAsync(cancellationToken).ConfigureAwait(false);

            // A page omits the states that were erased after its revision, so even the last one needs another catch-up.
            return _isLoaded ? await StepAsync(cancellationToken).ConfigureAwait(false) : null;
        }
        catch (DoozerTooLateException)
        {
            // A purge has overtaken a read of this revision, or the history has a gap. The next step has a later revision.
            return null;
        }
    }

    private void Restart(ReadStatus now)
    {
        _isLoaded = false;
        _table = ViewTable.Empty with { Revision = now.Revision, IsUnique = IsUnique };
        _cluster = now.Cluster;
        _after = null;
        _namesByHash.Clear();
    }

    private async Task CatchUpAsync(ReadStatus now, CancellationToken cancellationToken)
    {
        var target = now.Revision;
        while (_table.Revision < target)
        {
            var page = await ReadChangesAsync(cancellationToken).ConfigureAwait(false);
            target = Revision.Max(target, page.Needed);

            // Only a file's last change needs to be deserialized.
            var changes = page.Changes.Reverse().DistinctBy(HashOf)
                .Select(change => ReadAsync(change, target, cancellationToken)).OfType<Task<ViewChange>>();
            _table = Apply(await Task.WhenAll(changes).ConfigureAwait(false)) with { Revision = page.Last };
        }

        static string HashOf(DoozerEvent change) =>
            change.Kind == DoozerEventKind.Purged ? change.Path : PurgedPath.Hash(change.Path);
    }

    /// <returns>Null for a purged change of a state that the table does not have.</returns>
    private Task<ViewChange>? ReadAsync(DoozerEvent change, Revision revision, CancellationToken cancellationToken)
    {
        if (change.Kind != DoozerEventKind.Purged)
        {
            var file = change.Kind == DoozerEventKind.Set ? new DoozerEntry(change.Path, change.Value, change.Revision) : null;
            return rows.ReadAsync(change.Path, file, revision, cancellationToken);
        }

        var key = PurgedPath.KeyOf(change.Path);
        return _namesByHash.TryGetValue(key, out var name) ? Task.FromResult(new ViewChange(name)) : null;
    }

    /// <summary>Returns the table after some changes, which the caller must make the current one.</summary>
    private ViewTable Apply(ViewChange[] changes)
    {
        foreach (var change in changes)
        {
            var key = PurgedPath.KeyOf(PurgedPath.Hash(source.PathOf(change.Name)));
            if (change is { Entry: null, Problem: null })
            {
                _namesByHash.Remove(key);
            }
            else
            {
                _namesByHash[key] = change.Name;
            }
        }

        return _table.Apply(changes);
    }

    // An encryption key or a name record can arrive without a change to the state. One unreadable state fails all queries, so
    // the others can wait for it. Those that were not deserialized come first, because they also block the unique keys.
    private async Task RetryUnreadableAsync(CancellationToken cancellationToken)
    {
        for (var count = 1; !_table.Unreadable.IsEmpty; count = ConcurrentReads)
        {
            var names = ListWorst().Take(count).ToList();
            await ReadAgainAsync(names, cancellationToken).ConfigureAwait(false);
            if (ListWorst().Take(count).Intersect(names).Any())
            {
                return;
            }
        }

        IEnumerable<string> ListWorst() => _table.Undecoded.IsEmpty ? _table.Unreadable.Keys : _table.Undecoded;
    }

    private async Task LoadPageAsync(CancellationToken cancellationToken)
    {
        var revision = _table.Revision;
        var page = await store.ReadPageAsync(source.Glob.Pattern, _after, revision, cancellationToken).ConfigureAwait(false);
        var files = page.Entries.Select(file => rows.ReadAsync(file.Path, file, revision, cancellationToken));
        _table = Apply(await Task.WhenAll(files).ConfigureAwait(false));
        _after = page.Entries is [.., var last] ? last.Path : _after;
        _isLoaded = !page.HasMore;
    }

    private async Task ReadAgainAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        var revision = _table.Revision;
        _table = Apply(await Task.WhenAll(names.Select(source.PathOf).Select(ReadAsync)).ConfigureAwait(false));

        async Task<ViewChange> ReadAsync(string path)
        {
            var file = await store.GetAsync(path, revision, cancellationToken).ConfigureAwait(false);
            return await rows.ReadAsync(path, file, revision, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<ChangePage> ReadChangesAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await store.ReadChangesAsync(source.Glob.Pattern, _table.Revision.Next, _cluster, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (DoozerTooLateException)
        {
            // The next step starts the load again.
            _cluster = null;
            throw;
        }
    }
}
