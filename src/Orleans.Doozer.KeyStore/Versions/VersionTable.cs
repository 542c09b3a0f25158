using System.Collections.Immutable;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The retained changes of the versioned directories, and the rules that remove them. The table is immutable, and is replicated
/// state: it depends only on the changes up to a revision.
/// </summary>
/// <remarks>Every scan is bounded by <see cref="VersionList.TotalBytes"/>.</remarks>
internal sealed record VersionTable
{
    /// <summary>How many of an existing file's changes are exempt from the age limit.</summary>
    private const int AgelessChanges = 10;

    private const int MaxGaps = 64;

    /// <summary>Gets the table of a store that versions nothing.</summary>
    public static VersionTable Empty { get; } = new();

    /// <summary>Gets the directories and limits in effect.</summary>
    public VersionList List { get; init; } = VersionList.Empty;

    /// <summary>Gets each directory's floor, which applies to the children that the index does not contain.</summary>
    public ImmutableSortedDictionary<string, VersionFloor> Floors { get; init; } =
        ImmutableSortedDictionary.Create<string, VersionFloor>(StringComparer.Ordinal);

    public VersionIndex Index { get; init; } = VersionIndex.Empty;

    public VersionRules Rules { get; init; }

    public AgeClock Clock { get; init; }

    /// <summary>Gets the gaps that restores and recoveries left, oldest first.</summary>
    public ImmutableArray<RevisionGap> Gaps { get; init; } = [];

    /// <summary>Gets whether any directory is versioned.</summary>
    public bool IsActive => !List.Directories.IsEmpty;

    /// <summary>Returns the table after one revision.</summary>
    public VersionTable Apply(VersionUpdate update)
    {
        var table = AdvanceTo(update.TimeMs);
        return update switch
        {
            VersionUpdate.Record record => table.Add(record.Change),
            VersionUpdate.Purge purge => table.Remove(table.Index.Within(purge.Path)).DropEmpty(purge.Deleted),
            VersionUpdate.Configure configure =>
                (table with { Rules = configure.Rules }).Configure(configure.List, new(configure.Revision, update.TimeMs)),
            VersionUpdate.ChangeRules change => (table with { Rules = change.Rules }).LimitTotal(),
            _ => table,
        };
    }

    /// <summary>Returns the table with which a restored or recovered cluster starts.</summary>
    public VersionTable Add(RevisionGap gap)
    {
        // Merging the two oldest gaps gives up the revisions between them.
        var gaps = Gaps.Length < MaxGaps ? Gaps : [new(Gaps[0].After, Gaps[1].Before), .. Gaps[2..]];
        return IsActive ? this with { Gaps = gaps.Add(gap) } : this;
    }

    /// <summary>Returns the highest floor at or below a versioned path, and the child or directory that has it.</summary>
    public (string Path, VersionFloor Floor) FloorOf(VersionedDirectory directory, string path)
    {
        if (path != directory.Path)
        {
            var child = ChildOf(directory, path);
            return (child.Path, child.Floor);
        }

        var (highest, floor) = (path, Floors[path]);
        foreach (var child in Index.Children.Values.Where(child => DoozerPath.IsAtOrBelow(child.Path, path)))
        {
            highest = child.Floor.Revision > floor.Revision ? child.Path : highest;
            floor = floor.RaiseTo(child.Floor);
        }

        return (highest, floor);
    }

    /// <summary>Returns by how much a change to a path can enlarge the table before older changes are evicted.</summary>
    public long RoomFor(string path)
    {
        if (List.Find(path) is not { } directory)
        {
            return 0;
        }

        var child = ChildOf(directory, path);
        var overhead = Index.Children.ContainsKey(child.Path) ? 0 : ChildVersions.OverheadOf(child.Path);
        var room = Math.Min(directory.Bytes - child.Bytes + overhead, List.TotalBytes - Index.Bytes);
        if (Rules.Limit is not { } limit)
        {
            return room;
        }

        var belowFloor = Math.Max(0, limit.FloorBytes - (Index.Directories.GetValueOrDefault(directory.Path)?.Bytes ?? 0));
        return Math.Min(room, Math.Max(belowFloor, limit.TotalBytes - Index.Bytes));
    }

    /// <summary>Returns how many bytes a <see cref="VersionLimit"/> with the given floor can evict.</summary>
    public long BytesAbove(long floorBytes)
    {
        if (!Rules.IsFair || Index.Bytes <= floorBytes)
        {
            return 0;
        }

        long bytes = 0;
        foreach (var (_, directory) in Index.Directories)
        {
            bytes += Math.Max(0, directory.Bytes - floorBytes);
        }

        return bytes;
    }

    private ChildVersions ChildOf(VersionedDirectory directory, string path)
    {
        var child = directory.ChildOf(path);
        return Index.Children.GetValueOrDefault(child) ?? new(directory.Path, child, Floors[directory.Path]);
    }

    private VersionTable Add(VersionedChange change)
    {
        var directory = List.Find(change.Path)!;
        var child = ChildOf(directory, change.Path);
        return (this with { Index = Index.Append(child, change with { AgeMs = Clock.AgeMs }, directory.Bytes) }).LimitTotal();
    }

    private VersionTable Configure(VersionList list, VersionFloor now)
    {
        if (list.Directories.IsEmpty)
        {
            return Empty;
        }

        // The children of a directory are dropped even if a new directory contains it, because they are divided differently.
        var index = Index;
        foreach (var child in Index.Children.Values)
        {
            var directory = list.Find(child.Path);
            var isKept = directory is not null && directory.Path == List.Find(child.Path)!.Path;
            index = isKept ? LimitChild(index, child.Path, directory!.Bytes) : index.Drop(child);
        }

        var floors = list.Directories.Select(
            directory => KeyValuePair.Create(directory.Path, Floors.GetValueOrDefault(directory.Path, now)));
        return (this with { List = list, Floors = Empty.Floors.AddRange(floors), Index = index }).LimitTotal();
    }

    private VersionTable AdvanceTo(long timeMs)
    {
        if (!Clock.IsDue(timeMs))
        {
            return this;
        }

        var table = this with { Clock = Clock.AdvanceTo(timeMs) };
        return table.Clock.Hours == Clock.Hours ? table : table.Remove(table.FindExpired());
    }

    private IEnumerable<VersionedChange> FindExpired()
    {
        var path = "";
        var exempt = 0;
        foreach (var change in Index.ByPath.Reverse())
        {
            var isOld = Clock.HasPassed(List.Find(change.Path)!.Days, change.AgeMs);
            if (change.Path != path)
            {
                path = change.Path;
                exempt = Rules.IsFair && change.IsDeletion && isOld ? 0 : AgelessChanges;
            }

            if (exempt > 0)
            {
                exempt--;
            }
            else if (isOld)
            {
                yield return change;
            }
        }
    }

    private VersionTable Remove(IEnumerable<VersionedChange> changes)
    {
        var index = Index;
        foreach (var child in changes.GroupBy(change => List.Find(change.Path)!.ChildOf(change.Path), StringComparer.Ordinal))
        {
            index = index.Remove(index.Children[child.Key], [.. child]);
        }

        return this with { Index = index };
    }

    private VersionTable DropEmpty(IEnumerable<string> children)
    {
        var table = this;
        foreach (var path in children)
        {
            if (table.Index.Children.GetValueOrDefault(path) is { Changes.IsEmpty: true } child)
            {
                table = table.EvictFrom(child);
            }
        }

        return table;
    }

    private static VersionIndex LimitChild(VersionIndex index, string path, long limit)
    {
        var child = index.Children[path];
        var oldest = child.FindExcess(limit);
        return oldest.Count == 0 ? index : index.Remove(child, oldest);
    }

    private VersionTable LimitTotal()
    {
        var table = this;
        while (table.NextToEvict() is { } child)
        {
            table = table.EvictFrom(child);
        }

        return table;
    }

    /// <summary>Returns the child that must shrink, or null if the table is within its limits.</summary>
    private ChildVersions? NextToEvict()
    {
        var exceedsList = Index.Bytes > List.TotalBytes;
        var exceedsLimit = Index.Bytes > Rules.Limit?.TotalBytes;
        if (!exceedsList && !exceedsLimit)
        {
            return null;
        }

        if (!Rules.IsFair)
        {
            // Children without changes go first; otherwise they would accumulate until they fill the table.
            return Index.BySize.Min!.Changes.IsEmpty ? Index.BySize.Min : Index.BySize.Max;
        }

        var largest = Index.Directories.Values.MaxBy(static directory => directory.Bytes)!;
        return exceedsList || largest.Bytes > Rules.Limit?.FloorBytes ? largest.NextToEvict : null;
    }

    private VersionTable EvictFrom(ChildVersions child)
    {
        if (child.Changes.Min is { } oldest)
        {
            return this with { Index = Index.Remove(child, [oldest]) };
        }

        return this with
        {
            Index = Index.Drop(child),
            Floors = Floors.SetItem(child.Directory, Floors[child.Directory].RaiseTo(child.Floor)),
        };
    }
}
