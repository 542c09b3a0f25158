using System.Collections.Immutable;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The children of one versioned directory, in the order of eviction. The files directly in it count together as one child.
/// Otherwise, any number of them would each be smaller than a subdirectory, and would displace it.
/// </summary>
internal sealed record DirectoryVersions(string Path)
{
    // A child without changes sorts first.
    private static readonly ImmutableSortedSet<ChildVersions> ByAge =
        ChildVersions.OrderedBy(static child => child.Changes.Min?.Revision.Value ?? 0);

    /// <summary>Gets the size of all children and their changes.</summary>
    public long Bytes { get; private init; }

    /// <summary>Gets the child that loses its oldest change next, or is dropped if it has none.</summary>
    public ChildVersions NextToEvict
    {
        get
        {
            if (Files.Min is not { } oldest)
            {
                return Subdirectories.Max!;
            }

            var isSubdirectoryLarger = Subdirectories.Max?.Bytes > FileBytes;
            return isSubdirectoryLarger && !oldest.Changes.IsEmpty ? Subdirectories.Max! : oldest;
        }
    }

    private ImmutableSortedSet<ChildVersions> Subdirectories { get; init; } = ChildVersions.BySize;

    private ImmutableSortedSet<ChildVersions> Files { get; init; } = ByAge;

    private long FileBytes { get; init; }

    public DirectoryVersions Add(ChildVersions child)
    {
        if (IsSubdirectory(child))
        {
            return this with { Subdirectories = Subdirectories.Add(child), Bytes = Bytes + child.TotalBytes };
        }

        return this with { Files = Files.Add(child), Bytes = Bytes + child.TotalBytes, FileBytes = FileBytes + child.TotalBytes };
    }

    public DirectoryVersions Remove(ChildVersions child)
    {
        var bytes = child.TotalBytes;
        if (IsSubdirectory(child))
        {
            return this with { Subdirectories = Subdirectories.Remove(child), Bytes = Bytes - bytes };
        }

        return this with { Files = Files.Remove(child), Bytes = Bytes - bytes, FileBytes = FileBytes - bytes };
    }

    private static bool IsSubdirectory(ChildVersions child) => child.Changes.Max?.Path.Length > child.Path.Length;
}
