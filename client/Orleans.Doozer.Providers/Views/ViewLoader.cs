using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Loads a view, and applies the store's changes to it. It runs one step at a time, and a step that fails loses no progress.
/// </summary>
/// <remarks>
/// The table has the states of its revision, with two exceptions: those after the last loaded page, and those of which a purge
/// has erased a change. A step reports the table as current only if neither remains.
/// </remarks>
internal sealed class ViewLoader(StateSource source, IViewStore store, RowProjector rows)
{
    private const int ConcurrentReads = 256;

    private volatile ViewTable _table = ViewTable.Empty;
    private volatile bool _isLoaded;
    private string? _cluster;
    private string? _after;

    // Not null while a purge from this revision on may have erased a change that the table lacks.
    private Revision? _purgesFrom;

    /// <summary>Gets the newest table, which may be incomplete. Any thread may read it.</summary>
    public ViewTable Table => _table;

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
            var isWhole = await CatchUpAsync(now, cancellationToken).ConfigureAwait(false);
            await RepairPurgedAsync(now, cancellationToken).ConfigureAwait(false);

            // The purge of a change that this step has skipped can be later than its revision.
            _purgesFrom = isWhole ? null : now.Revision.Next;
            await RetryUnreadableAsync(cancellationToken).ConfigureAwait(false);
            await LoadPageAsync(cancellationToken).ConfigureAwait(false);
            return isWhole && _isLoaded ? _table : null;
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
        _table = ViewTable.Empty with { Revision = now.Revision };
        _cluster = now.Cluster;
        _after = null;
        _purgesFrom = null;
    }

    /// <returns>False if a purged change was skipped.</returns>
    private async Task<bool> CatchUpAsync(ReadStatus now, CancellationToken cancellationToken)
    {
        var isWhole = true;
        while (_table.Revision < now.Revision)
        {
            var page = await ReadChangesAsync(source.Glob.Pattern, _table.Revision.Next, now, cancellationToken)
                .ConfigureAwait(false);
            if (page.IsPurged)
            {
                isWhole = false;
                _purgesFrom ??= page.Last;
            }

            // Only a file's last change needs to be deserialized.
            var files = page.Changes.Reverse().DistinctBy(static change => change.Path)
                .Select(change => rows.ReadAsync(change.Path, FileAfter(change), now.Revision, cancellationToken));
            _table = _table.Apply(await Task.WhenAll(files).ConfigureAwait(false)) with { Revision = page.Last };
        }

        return isWhole;

        static DoozerEntry? FileAfter(DoozerEvent change) =>
            change.Kind == DoozerEventKind.Set ? new(change.Path, change.Value, change.Revision) : null;
    }

    // An erased change has no path, but its purge has. Loading the whole view instead would stall it for each erased customer.
    private async Task RepairPurgedAsync(ReadStatus now, CancellationToken cancellationToken)
    {
        while (_purgesFrom is { } from && from <= now.Revision)
        {
            var page = await ReadChangesAsync(ControlPaths.PurgedVersions, from, now, cancellationToken).ConfigureAwait(false);
            var paths = page.Changes.Select(static change => change.Text).ToList();
            if (page.IsPurged || paths.Exists(path => DoozerPath.IsAtOrBelow(source.Files.Root, path)))
            {
                _cluster = null;
                throw new DoozerTooLateException("the history of the whole storage was purged");
            }

            var names = paths.Where(path => DoozerPath.IsAtOrBelow(path, source.Files.Root)).Select(source.NameOf);
            await ReadAgainAsync(names.Where(name => source.Glob.IsMatch(source.PathOf(name))), cancellationToken)
                .ConfigureAwait(false);
            _purgesFrom = page.Last.Next;
        }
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
        if (_isLoaded)
        {
            return;
        }

        var revision = _table.Revision;
        var page = await store.ReadPageAsync(source.Glob.Pattern, _after, revision, cancellationToken).ConfigureAwait(false);
        var files = page.Entries.Select(file => rows.ReadAsync(file.Path, file, revision, cancellationToken));
        _table = _table.Apply(await Task.WhenAll(files).ConfigureAwait(false));
        _after = page.Entries is [.., var last] ? last.Path : _after;
        _isLoaded = !page.HasMore;
    }

    private async Task ReadAgainAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        var revision = _table.Revision;
        _table = _table.Apply(await Task.WhenAll(names.Select(source.PathOf).Select(ReadAsync)).ConfigureAwait(false));

        async Task<ViewChange> ReadAsync(string path)
        {
            var file = await store.GetAsync(path, revision, cancellationToken).ConfigureAwait(false);
            return await rows.ReadAsync(path, file, revision, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<ChangePage> ReadChangesAsync(string glob, Revision from, ReadStatus now, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ReadChangesAsync(glob, from, now, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerTooLateException)
        {
            // The next step starts the load again.
            _cluster = null;
            throw;
        }
    }
}
