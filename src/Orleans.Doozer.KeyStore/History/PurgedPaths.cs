using System.Collections.Immutable;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The paths whose history was purged, each with the last change at or below it that its purge hides. Immutable.
/// </summary>
internal sealed class PurgedPaths
{
    private readonly ImmutableDictionary<string, Revision> _paths;
    private readonly Revision _last;

    private PurgedPaths(ImmutableDictionary<string, Revision> paths, Revision last) => (_paths, _last) = (paths, last);

    public static PurgedPaths None { get; } = new(ImmutableDictionary.Create<string, Revision>(StringComparer.Ordinal), default);

    /// <summary>Adds a purge, and forgets those that hide only changes before <paramref name="oldest"/>.</summary>
    public PurgedPaths Add(string path, Revision lastChange, Revision oldest)
    {
        var compacted = _paths.Where(purge => purge.Value < oldest).Select(static purge => purge.Key);
        return new(_paths.RemoveRange(compacted).SetItem(path, lastChange), Revision.Max(_last, lastChange));
    }

    /// <summary>Determines whether a change of a file is hidden.</summary>
    public bool Hides(string path, Revision change)
    {
        if (change > _last)
        {
            return false;
        }

        while (!_paths.TryGetValue(path, out var lastChange) || change > lastChange)
        {
            if (path == DoozerPath.Root)
            {
                return false;
            }

            path = DoozerPath.Parent(path);
        }

        return true;
    }

    /// <summary>
    /// Returns the last hidden change from a revision on that may lie at or below a path, or null if there is none.
    /// </summary>
    public Revision? FindLast(string scope, Revision from)
    {
        if (from > _last)
        {
            return null;
        }

        return _paths
            .Where(purge => purge.Value >= from)
            .Where(purge => DoozerPath.IsAtOrBelow(purge.Key, scope) || DoozerPath.IsAtOrBelow(scope, purge.Key))
            .Max(static purge => (Revision?)purge.Value);
    }
}
