using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>Reads the past of the versioned directories from one state of a store. Any thread may use it.</summary>
/// <remarks>A <i>scope</i> is a path together with everything below it.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreVersions(StoreView view)
{
    // Each page of a log sorts its scope again, so only a small scope may be sorted.
    private const int SortedChangesMax = 1024;

    private readonly VersionTable _table = view.Versions.Table;

    /// <summary>Determines whether a scope lies within one versioned directory.</summary>
    public bool Covers(string scope) => _table.List.Find(scope) is not null;

    /// <summary>Determines whether every change in a scope after a time, in Unix milliseconds, is retained.</summary>
    public bool IsCompleteSince(string scope, long timeMs) =>
        _table.List.Find(scope) is { } directory && _table.FloorOf(directory, scope).Floor.TimeMs <= timeMs;

    /// <summary>Enumerates the retained changes in a scope, ordered by path and then by revision.</summary>
    public IEnumerable<DoozerEvent> ChangesIn(string scope)
    {
        VersionedChange? earlier = null;
        foreach (var change in _table.Index.Within(scope))
        {
            if (earlier is not null)
            {
                yield return ToEvent(earlier, earlier.Path == change.Path ? change.Previous : FindPersistent(earlier.Path));
            }

            earlier = change;
        }

        if (earlier is not null)
        {
            yield return ToEvent(earlier, FindPersistent(earlier.Path));
        }
    }

    /// <summary>
    /// Enumerates the retained changes in a range of revisions, newest first. It yields null for a change that does not match, so
    /// that the caller can pause a long scan.
    /// </summary>
    public IEnumerable<DoozerEvent?> ScanBackward(Glob glob, Revision first, Revision last)
    {
        ArgumentNullException.ThrowIfNull(glob);
        var index = _table.Index;
        return FindCandidates(glob, last).TakeWhile(change => change.Revision >= first)
            .Select(change => glob.IsMatch(change.Path) ? ToEvent(change, FileAfter(change)) : null);

        DoozerEntry? FileAfter(VersionedChange change) =>
            index.FindNext(change) is { } next ? next.Previous : FindPersistent(change.Path);
    }

    /// <summary>Determines whether changing files of a versioned scope would evict its state at a revision.</summary>
    public bool WouldEvict(string scope, Revision revision, IEnumerable<string> paths)
    {
        if (_table.List.Find(scope) is not { } directory)
        {
            return false;
        }

        var table = _table;
        var next = view.Revision;
        var longestAuthor = new string('a', AuthorName.MaxLength);
        foreach (var path in paths)
        {
            next = next.Next;
            var change = new VersionedChange(path, next, FindPersistent(path)) { Author = longestAuthor };
            table = table.Apply(new VersionUpdate.Record(change with { TimeMs = table.Clock.TimeMs }));
        }

        return table.FloorOf(directory, scope).Floor.Revision > revision;
    }

    /// <summary>Throws unless <see cref="Reconstruct"/> can answer for a scope and a revision.</summary>
    /// <exception cref="DoozerTooLateException">The scope's state at that revision is not known.</exception>
    public void RequireKnown(string scope, Revision revision)
    {
        if (_table.List.Find(scope) is not { } directory)
        {
            throw new DoozerTooLateException(
                $"revision {revision} is no longer in the history, and {scope} is not within a versioned directory");
        }

        foreach (var gap in _table.Gaps.Where(gap => gap.Contains(revision)))
        {
            throw new DoozerTooLateException(
                $"revision {revision} is not known, because the cluster was restored or recovered from revision {gap.After} "
                + $"and continued at {gap.Before}; use one of those");
        }

        var (limiting, floor) = _table.FloorOf(directory, scope);
        if (revision < floor.Revision && !IsKnownFile(scope, revision))
        {
            throw new DoozerTooLateException(
                $"revision {revision} is no longer in the history, and the versions of {limiting} start at revision "
                + $"{floor.Revision}; use that revision or a later one");
        }
    }

    /// <summary>
    /// Returns a view that contains only a scope, as it was at an earlier revision. It lacks the ephemeral files that have changed
    /// since. The time is linear in the scope's files and changes.
    /// </summary>
    /// <exception cref="DoozerTooLateException">The scope's state at that revision is not known.</exception>
    public StoreView Reconstruct(string scope, Revision revision)
    {
        RequireKnown(scope, revision);
        var replaced = new SortedDictionary<string, DoozerEntry?>(StringComparer.Ordinal);
        foreach (var change in _table.Index.Within(scope).Where(change => change.Revision > revision))
        {
            replaced.TryAdd(change.Path, change.Previous);
        }

        var past = new PastViewBuilder(view.Authors.Names, revision, view.Position);
        foreach (var (path, file) in view.WalkFiles(scope).Where(found => !replaced.ContainsKey(found.Path)))
        {
            if (file.Revision <= revision)
            {
                past.Keep(path, file);
            }
            else if (file.IsPersistent)
            {
                past.Add(WithOriginalRevision(file.ToEntry(path, view.Authors.Names)!, revision));
            }
        }

        foreach (var file in replaced.Values.OfType<DoozerEntry>())
        {
            past.Add(WithOriginalRevision(file, revision));
        }

        return past.Build();
    }

    private static DoozerEvent ToEvent(VersionedChange change, DoozerEntry? after) =>
        new(after is null ? DoozerEventKind.Delete : DoozerEventKind.Set, change.Path, after?.Value ?? default, change.Revision,
            change.Previous)
        {
            TimeMs = change.TimeMs,
            Author = change.Author,
        };

    /// <summary>Enumerates the changes up to a revision that can match a glob, newest first, from the cheapest index.</summary>
    private IEnumerable<VersionedChange> FindCandidates(Glob glob, Revision last)
    {
        var index = _table.Index;
        if (glob.IsLiteral)
        {
            return index.BackwardFrom(glob.Pattern, last);
        }

        var scope = index.Within(glob.Scope);
        if (scope.Skip(SortedChangesMax).Any())
        {
            return index.BackwardFrom(last);
        }

        return scope.Where(change => change.Revision <= last).OrderByDescending(change => change.Revision);
    }

    private DoozerEntry? FindPersistent(string path) => view.LeaseOf(path).IsNone ? view.GetEntry(path) : null;

    /// <summary>
    /// Determines whether a path was a file with a known value. That can hold below the floor, which other files may have raised.
    /// </summary>
    private bool IsKnownFile(string path, Revision revision)
    {
        var next = _table.Index.Within(path)
            .TakeWhile(change => change.Path == path)
            .FirstOrDefault(change => change.Revision > revision);
        var file = next is null ? FindPersistent(path) : next.Previous;
        return file is not null && WithOriginalRevision(file, revision).Revision <= revision;
    }

    /// <summary>Reverses the renumbering by a restore, if the change that wrote the file is retained.</summary>
    private DoozerEntry WithOriginalRevision(DoozerEntry file, Revision revision) =>
        file.Revision > revision && _table.Index.FindLast(file.Path, revision) is { } written
            ? file with { Revision = written.Revision }
            : file;
}
