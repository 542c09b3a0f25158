using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Watches;

/// <summary>
/// One level of the hierarchy: passes each change to the nearest watched directory on its path. The replica has the root router,
/// and each activation has its own. Not thread-safe.
/// </summary>
/// <param name="tree">The store's directories.</param>
/// <param name="path">The directory that this router belongs to, or the empty string for the replica.</param>
internal sealed class ChangeRouter(DirectoryTree tree, string path)
{
    private const int PageChanges = 1024;
    private readonly List<DirectoryFeed> _activeChildren = [];
    private readonly List<(Revision Revision, string Path)> _page = [];

    /// <summary>Queues a change for the child that contains it, if there is one. Changes must arrive in log order.</summary>
    public void Route(PathChange change)
    {
        // The cost depends on the depth of the path, not on the number of watched directories.
        for (var length = NextLevel(change.Path, path.Length); length > 0; length = NextLevel(change.Path, length))
        {
            if (tree.Find(change.Path.AsSpan(0, length)) is not { } child)
            {
                continue;
            }

            var result = child.Feed.Queue.Offer(change, child.IsWatched);
            if (result == OfferResult.First)
            {
                _activeChildren.Add(child.Feed);
            }

            if (result != OfferResult.Skipped)
            {
                return;
            }
        }
    }

    /// <summary>Sends the queued changes, as one batch for each child.</summary>
    public void Flush()
    {
        _activeChildren.ForEach(static child => child.Start());
        _activeChildren.Clear();
    }

    /// <summary>Replays one page of the subtree's history, and returns the last revision that the page covers.</summary>
    public Revision Replay(History history, Revision from, Revision through, Action<PathChange> apply)
    {
        _page.Clear();
        var (tooLate, next) = history.ReadPaths(from, (int)Math.Min(PageChanges, through.Value - from.Value + 1), _page);
        if (tooLate)
        {
            // Any of the compacted changes may have matched. Watches that have not read them yet get TooLate.
            var compacted = new Revision(Math.Clamp(history.Oldest.Value - 1, from.Value, through.Value));
            tree.NotifySubtree(path, from, compacted);
            return compacted;
        }

        foreach (var (revision, changed) in _page)
        {
            if (IsInSubtree(changed, path))
            {
                apply(new(revision, changed));
            }
        }

        return new(next.Value - 1);
    }

    /// <summary>
    /// Determines whether a path is below a directory. "/" counts as below the root, because it is the path of a no-op.
    /// </summary>
    public static bool IsInSubtree(string path, string directory) => directory.Length <= 1
        || (path.Length > directory.Length && path[directory.Length] == '/'
            && path.StartsWith(directory, StringComparison.Ordinal));

    /// <summary>Returns the length of the next deeper directory on a path, or -1 if there is none.</summary>
    private static int NextLevel(string path, int length) =>
        length == 0 ? 1 : length < path.Length ? path.IndexOf('/', length + 1) : -1;
}
