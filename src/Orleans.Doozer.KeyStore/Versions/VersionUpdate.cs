using System.Text;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The effect of one revision on the <see cref="VersionTable"/>. It is self-contained, so that it can be applied again later.
/// </summary>
/// <param name="TimeMs">The store's time. An update of this base type only advances the <see cref="AgeClock"/>.</param>
internal record VersionUpdate(long TimeMs)
{
    /// <summary>Returns the effect of a change, or null if it has none, which is the case for most changes.</summary>
    /// <param name="change">The change.</param>
    /// <param name="author">The author's name.</param>
    /// <param name="view">The files after the change, with the table before it.</param>
    public static VersionUpdate? Of(HistoryRecord change, string? author, StoreView view)
    {
        var table = view.Versions.Table;
        var update = ControlPaths.Contains(change.Path) ? OfControlFile(change, table, view) : OfFile(change, author, table, view);
        if (update is null && table.IsActive && table.Clock.IsDue(change.Stamp.TimeMs))
        {
            return new(change.Stamp.TimeMs);
        }

        return update;
    }

    private static Record? OfFile(HistoryRecord change, string? author, VersionTable table, StoreView view)
    {
        if (table.List.Find(change.Path) is null || !(change.File.IsPersistent || change.Previous.IsPersistent))
        {
            return null;
        }

        var previous = change.Previous.IsPersistent ? change.Previous.Detach().ToEntry(change.Path, view.Authors.Names) : null;
        return new(new VersionedChange(change.Path, change.Revision, previous)
        {
            TimeMs = change.Stamp.TimeMs,
            Author = author,
            IsDeletion = !change.File.IsPersistent,
        });
    }

    private static VersionUpdate? OfControlFile(HistoryRecord change, VersionTable table, StoreView view)
    {
        if (change.Path == ControlPaths.PurgedVersions)
        {
            var path = Encoding.UTF8.GetString(change.File.Value.Span);
            return table.IsActive && DoozerPath.IsValid(path) ? PurgeOf(path, change.Stamp.TimeMs, view) : null;
        }

        if (table.IsActive && VersionRules.DependOn(change.Path))
        {
            var rules = VersionRules.Of(view);
            return rules == table.Rules ? null : new ChangeRules(change.Stamp.TimeMs, rules);
        }

        var mayRaiseFormat = !table.IsActive && StoreFormat.DependsOn(change.Path);
        if (change.Path != ControlPaths.VersionedDirectories && !mayRaiseFormat)
        {
            return null;
        }

        // Older nodes keep no table, so the list is an ordinary file until the last of them has been upgraded.
        if (!table.IsActive && StoreFormat.Of(view) < StoreFormat.Versions)
        {
            return null;
        }

        if (view.GetEntry(ControlPaths.VersionedDirectories) is not { } file)
        {
            return table.IsActive ? new Configure(change.Stamp.TimeMs, VersionList.Empty, default, change.Revision) : null;
        }

        // Nodes reject an invalid list, but an older node may have admitted one. It must not erase any versions.
        return VersionList.TryParse(file.Value.Span, out var list, out _)
            ? new Configure(change.Stamp.TimeMs, list, VersionRules.Of(view), change.Revision)
            : null;
    }

    private static Purge PurgeOf(string path, long timeMs, StoreView view)
    {
        var table = view.Versions.Table;
        var isVersioned = table.List.Find(path) is not null
            || table.List.Directories.Any(each => DoozerPath.IsAtOrBelow(each.Path, path));
        if (!isVersioned || StoreFormat.Of(view) < StoreFormat.PurgedNames)
        {
            return new(timeMs, path, []);
        }

        var children = table.List.Find(path) is { } directory && directory.Path != path
            ? [directory.ChildOf(path)]
            : table.Index.Children.Keys.Where(child => DoozerPath.IsAtOrBelow(child, path));
        return new(timeMs, path, [.. children.Where(child => view.Stat(child).Revision == Revision.Missing)]);
    }

    /// <summary>Records a change in a versioned directory.</summary>
    public sealed record Record(VersionedChange Change) : VersionUpdate(Change.TimeMs);

    /// <summary>Removes all changes at or below a path.</summary>
    /// <param name="TimeMs">The store's time.</param>
    /// <param name="Path">The purged path.</param>
    /// <param name="Deleted">The affected children that no longer exist. Their names may be personal data too.</param>
    public sealed record Purge(long TimeMs, string Path, IReadOnlyList<string> Deleted) : VersionUpdate(TimeMs);

    /// <summary>Replaces the directories and limits from a revision on.</summary>
    public sealed record Configure(long TimeMs, VersionList List, VersionRules Rules, Revision Revision) : VersionUpdate(TimeMs);

    /// <summary>Replaces the eviction rules.</summary>
    public sealed record ChangeRules(long TimeMs, VersionRules Rules) : VersionUpdate(TimeMs);
}
