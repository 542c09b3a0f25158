using System.Collections.Immutable;

namespace Orleans.Doozer.KeyStore;

/// <summary>The retained changes below one child of a versioned directory, oldest first, and their total size.</summary>
internal sealed record ChildVersions(
    string Directory, string Path, VersionFloor Floor, ImmutableSortedSet<VersionedChange> Changes, long Bytes)
{
    public ChildVersions(string directory, string path, VersionFloor floor)
        : this(directory, path, floor, NoChanges, 0)
    {
    }

    /// <summary>Gets the empty set that orders changes by revision.</summary>
    public static ImmutableSortedSet<VersionedChange> NoChanges { get; } =
        ImmutableSortedSet<VersionedChange>.Empty.WithComparer(Comparer<VersionedChange>.Create(
            static (left, right) => left.Revision.CompareTo(right.Revision)));

    /// <summary>Gets the empty set that orders children by size, smallest first.</summary>
    public static ImmutableSortedSet<ChildVersions> BySize { get; } = OrderedBy(static child => child.Bytes);

    /// <summary>Gets the size of the changes and of the child itself.</summary>
    public long TotalBytes => Bytes + OverheadOf(Path);

    /// <summary>Returns the oldest changes that must be removed for the others to fit into a size.</summary>
    public IReadOnlyList<VersionedChange> FindExcess(long limit)
    {
        if (Bytes <= limit)
        {
            return [];
        }

        var oldest = new List<VersionedChange>();
        for (var bytes = Bytes; bytes > limit; bytes -= oldest[^1].Bytes)
        {
            oldest.Add(Changes[oldest.Count]);
        }

        return oldest;
    }

    /// <summary>Returns the child without some changes, and with its floor above them.</summary>
    public ChildVersions Without(IReadOnlyList<VersionedChange> changes)
    {
        if (changes.Count == 0)
        {
            return this;
        }

        var floor = Floor;
        var bytes = Bytes;
        for (var i = 0; i < changes.Count; i++)
        {
            floor = floor.RaiseTo(new(changes[i].Revision, changes[i].TimeMs));
            bytes -= changes[i].Bytes;
        }

        return this with { Floor = floor, Changes = Changes.Except(changes), Bytes = bytes };
    }

    /// <summary>Returns the empty set that orders children by a key, and then by path.</summary>
    public static ImmutableSortedSet<ChildVersions> OrderedBy(Func<ChildVersions, long> key) =>
        ImmutableSortedSet<ChildVersions>.Empty.WithComparer(Comparer<ChildVersions>.Create((left, right) =>
        {
            var order = key(left).CompareTo(key(right));
            return order == 0 ? string.CompareOrdinal(left.Path, right.Path) : order;
        }));

    /// <summary>Returns what a child itself counts toward the total. Changing it needs a new store format.</summary>
    public static long OverheadOf(string path) => 256 + (2L * path.Length);
}

/// <summary>The immutable set of retained changes, indexed by child, by the child's size, by path and by revision.</summary>
internal sealed record VersionIndex
{
    /// <summary>Gets the index without changes.</summary>
    public static VersionIndex Empty { get; } = new();

    /// <summary>Gets the children by path. A child whose changes are gone stays, because it holds the floor.</summary>
    public ImmutableSortedDictionary<string, ChildVersions> Children { get; private init; } =
        ImmutableSortedDictionary.Create<string, ChildVersions>(StringComparer.Ordinal, ReferenceEqualityComparer.Instance);

    /// <summary>Gets the children, smallest first.</summary>
    public ImmutableSortedSet<ChildVersions> BySize { get; private init; } = ChildVersions.BySize;

    /// <summary>Gets the versioned directories that have children, by path.</summary>
    public ImmutableSortedDictionary<string, DirectoryVersions> Directories { get; private init; } =
        ImmutableSortedDictionary.Create<string, DirectoryVersions>(StringComparer.Ordinal, ReferenceEqualityComparer.Instance);

    /// <summary>Gets all changes, ordered by path and then by revision.</summary>
    public ImmutableSortedSet<VersionedChange> ByPath { get; private init; } =
        ImmutableSortedSet<VersionedChange>.Empty.WithComparer(Comparer<VersionedChange>.Create(static (left, right) =>
            left.Path == right.Path ? left.Revision.CompareTo(right.Revision) : string.CompareOrdinal(left.Path, right.Path)));

    /// <summary>Gets all changes, oldest first.</summary>
    public ImmutableSortedSet<VersionedChange> ByRevision { get; private init; } = ChildVersions.NoChanges;

    /// <summary>Gets the size of all children and changes.</summary>
    public long Bytes { get; private init; }

    /// <summary>Gets the versions' part of the <see cref="StateChecksum"/>.</summary>
    public ulong Checksum { get; private init; }

    /// <summary>Adds changes to a child, which may be new.</summary>
    public VersionIndex Add(ChildVersions child, IReadOnlyList<VersionedChange> changes)
    {
        var bytes = child.Bytes + changes.Sum(change => change.Bytes);
        return Put(child with { Changes = child.Changes.Union(changes), Bytes = bytes }) with
        {
            ByPath = ByPath.Union(changes),
            ByRevision = ByRevision.Union(changes),
            Checksum = Checksum + ChecksumOf(changes),
        };
    }

    /// <summary>
    /// Adds a change to a child, and removes its oldest changes beyond a size. A full child does both for every write, so the
    /// indexes of the children are updated only once.
    /// </summary>
    public VersionIndex Append(ChildVersions child, VersionedChange change, long limit)
    {
        var grown = child with { Changes = child.Changes.Add(change), Bytes = child.Bytes + change.Bytes };
        var excess = grown.FindExcess(limit);
        return Put(grown.Without(excess)) with
        {
            ByPath = ByPath.Add(change).Except(excess),
            ByRevision = ByRevision.Add(change).Except(excess),
            Checksum = Checksum + change.Checksum - ChecksumOf(excess),
        };
    }

    /// <summary>
    /// Removes changes from a child, and raises its floor above them. They must be the oldest changes of their files, because a
    /// change finds its new value in the next one.
    /// </summary>
    public VersionIndex Remove(ChildVersions child, IReadOnlyList<VersionedChange> changes) => Put(child.Without(changes)) with
    {
        ByPath = ByPath.Except(changes),
        ByRevision = ByRevision.Except(changes),
        Checksum = Checksum - ChecksumOf(changes),
    };

    /// <summary>Removes a child with its changes and its floor.</summary>
    public VersionIndex Drop(ChildVersions child)
    {
        var parent = Directories[child.Directory].Remove(child);
        return this with
        {
            Children = Children.Remove(child.Path),
            Directories = parent.Bytes > 0 ? Directories.SetItem(parent.Path, parent) : Directories.Remove(parent.Path),
            BySize = BySize.Remove(child),
            ByPath = ByPath.Except(child.Changes),
            ByRevision = ByRevision.Except(child.Changes),
            Bytes = Bytes - child.TotalBytes,
            Checksum = Checksum - ChecksumOf(child.Changes),
        };
    }

    /// <summary>Enumerates the changes at or below a path, ordered by path and then by revision.</summary>
    public IEnumerable<VersionedChange> Within(string path)
    {
        var prefix = DoozerPath.Combine(path, "");
        var below = From(prefix).TakeWhile(change => change.Path.StartsWith(prefix, StringComparison.Ordinal));
        return From(path).TakeWhile(change => change.Path == path).Concat(below);
    }

    /// <summary>Returns the last change to a file up to a revision, or null if none is retained.</summary>
    public VersionedChange? FindLast(string path, Revision revision)
    {
        var index = IndexOf(path, revision.Next) - 1;
        return index >= 0 && ByPath[index].Path == path ? ByPath[index] : null;
    }

    /// <summary>Returns the change that follows another to the same file, or null if there is none.</summary>
    public VersionedChange? FindNext(VersionedChange change)
    {
        var index = ByPath.IndexOf(change) + 1;
        return index < ByPath.Count && ByPath[index].Path == change.Path ? ByPath[index] : null;
    }

    /// <summary>Enumerates the changes up to a revision, newest first.</summary>
    public IEnumerable<VersionedChange> BackwardFrom(Revision last)
    {
        var found = ByRevision.IndexOf(new("", last, null));
        for (var index = found < 0 ? ~found - 1 : found; index >= 0; index--)
        {
            yield return ByRevision[index];
        }
    }

    /// <summary>Enumerates the changes to a file up to a revision, newest first.</summary>
    public IEnumerable<VersionedChange> BackwardFrom(string path, Revision last)
    {
        var found = ByPath.IndexOf(new(path, last, null));
        for (var index = found < 0 ? ~found - 1 : found; index >= 0 && ByPath[index].Path == path; index--)
        {
            yield return ByPath[index];
        }
    }

    private static ulong ChecksumOf(IReadOnlyList<VersionedChange> changes)
    {
        ulong sum = 0;
        for (var i = 0; i < changes.Count; i++)
        {
            sum += changes[i].Checksum;
        }

        return sum;
    }

    private IEnumerable<VersionedChange> From(string path)
    {
        for (var index = IndexOf(path, default); index < ByPath.Count; index++)
        {
            yield return ByPath[index];
        }
    }

    private int IndexOf(string path, Revision revision)
    {
        var index = ByPath.IndexOf(new(path, revision, null));
        return index < 0 ? ~index : index;
    }

    private VersionIndex Put(ChildVersions child)
    {
        var old = Children.GetValueOrDefault(child.Path);
        var parent = Directories.GetValueOrDefault(child.Directory) ?? new(child.Directory);
        var bySize = BySize;
        if (old is not null)
        {
            parent = parent.Remove(old);
            bySize = bySize.Remove(old);
        }

        return this with
        {
            Children = Children.SetItem(child.Path, child),
            Directories = Directories.SetItem(parent.Path, parent.Add(child)),
            BySize = bySize.Add(child),
            Bytes = Bytes + child.TotalBytes - (old?.TotalBytes ?? 0),
        };
    }
}
