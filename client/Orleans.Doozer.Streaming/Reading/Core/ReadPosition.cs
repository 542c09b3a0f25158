namespace Orleans.Doozer.Streaming;

/// <summary>The arguments of the next page.</summary>
internal readonly record struct PageRequest(string? After, DoozerRead Read);

/// <summary>
/// Decides where the next page starts, and which of its files are new. Appended names ascend, and a stale replica has a prefix of
/// the log, so it can delay a file but never hide one. A restore, a rollback or a retry can put files behind the position.
/// The reader therefore starts over regularly, and skips the files that it still holds.
/// </summary>
internal sealed class ReadPosition
{
    public static readonly TimeSpan RescanInterval = TimeSpan.FromSeconds(10);

    private readonly HashSet<string> _held = new(StringComparer.Ordinal);
    private readonly List<string> _removed = [];
    private string? _after;
    private Revision _seen;
    private Revision _passRevision;
    private bool _needsLatest;

    /// <summary>Gets the time at which the reader starts over, with a linearizable read.</summary>
    public TimeSpan RescanAt { get; private set; }

    public PageRequest Next(TimeSpan now)
    {
        // A page that was in flight during a removal may contain its files. Only pages that start from now on cannot.
        _held.ExceptWith(_removed);
        _removed.Clear();
        if (now >= RescanAt)
        {
            RescanAt = now + RescanInterval;
            _after = null;
            return new(_after, DoozerRead.Linearizable);
        }

        if (_held.Count == 0)
        {
            _after = null;
        }

        if (_needsLatest)
        {
            _needsLatest = false;
            return new(_after, DoozerRead.Linearizable);
        }

        return new(_after, DoozerRead.AtLeast(_seen));
    }

    /// <summary>Moves past a page, and returns the files that the reader does not hold yet.</summary>
    public List<DoozerEntry> Accept(DoozerPage page, TimeSpan now)
    {
        See(page.Revision);
        if (_after is null)
        {
            _passRevision = page.Revision;
        }

        var added = new List<DoozerEntry>(page.Entries.Length);
        foreach (var file in page.Entries)
        {
            // A retry has returned this file since the first page, so it may have put older ones of its stream behind the
            // position.
            if (file.Revision > _passRevision && StreamFiles.IsRewritten(file.Path, file.Revision) && !_held.Contains(file.Path))
            {
                RescanAt = now;
                return added;
            }

            _after = file.Path;
            if (_held.Add(file.Path))
            {
                added.Add(file);
            }
        }

        // A slow rescan must reach the new files before the next one begins.
        if (added.Count < page.Entries.Length)
        {
            RescanAt = now + RescanInterval;
        }

        return added;
    }

    /// <summary>Makes later pages at least as recent as a revision.</summary>
    public void See(Revision revision) => _seen = Revision.Max(_seen, revision);

    public void OnRemoved(IEnumerable<string> paths, Revision revision)
    {
        _removed.AddRange(paths);
        See(revision);
    }

    /// <summary>Forgets a file that was removed at an unknown revision, so the next page must be linearizable.</summary>
    public void OnMissing(string path)
    {
        _removed.Add(path);
        _needsLatest = true;
    }

    /// <summary>Starts over, because the store may have been replaced by one that lacks the known revisions.</summary>
    public void Reset()
    {
        _seen = default;
        RescanAt = TimeSpan.Zero;
    }
}
