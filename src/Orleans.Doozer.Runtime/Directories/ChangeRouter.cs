using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// Passes changes one level down the hierarchy, from the replica or a directory to the nearest directories below it. The tree's
/// lock guards it, so a child receives a parent's batch as a whole.
/// </summary>
internal sealed class ChangeRouter(DirectoryTree tree, DirectoryTable directories, DirectoryProgress progress)
{
    private readonly HashSet<WatchedDirectory> _children = [];

    /// <summary>Queues changes for the directories that contain them, and starts their feeds.</summary>
    /// <param name="parent">The directory that passes them on, or null for the replica.</param>
    /// <param name="changes">The changes, in log order.</param>
    /// <param name="files">The parent's files after the changes, or null if they are not known.</param>
    public void Route(WatchedDirectory? parent, IReadOnlyList<DoozerEvent> changes, Subtree? files)
    {
        var reached = parent?.Queue.Reached ?? progress.Routed;
        for (var index = 0; index < changes.Count; index++)
        {
            var change = changes[index];
            if (directories.FindNext(change.Path, parent) is { } child && child.Queue.Add(change, reached))
            {
                _children.Add(child);
            }
        }

        foreach (var child in _children)
        {
            child.Queue.SetFiles(files?.Below(child.Path));
            progress.Update(child);

            // A pool thread prefers its local queue, so many feeds there would delay consensus.
            StartFeed(child, preferLocal: _children.Count == 1);
        }

        _children.Clear();
    }

    /// <summary>Calls a directory's grain without a change, so that it activates and loads its subscriptions.</summary>
    public void Call(WatchedDirectory directory)
    {
        directory.NeedsCall = true;
        StartFeed(directory, preferLocal: false);
    }

    /// <summary>
    /// Reports revisions that left the history before they were passed on. Any of them may have matched, so the subscribers that
    /// need them get TooLate.
    /// </summary>
    public void Skip(string path, Revision from, Revision through)
    {
        foreach (var directory in directories.All)
        {
            if (directory.Path != path && !DirectoryTable.IsBelow(directory.Path, path))
            {
                continue;
            }

            ForgetFiles(directory, through);
            foreach (var subscription in directory.Subscriptions)
            {
                subscription.Subscriber.Miss(from, through);
            }
        }
    }

    /// <summary>Releases a directory's files, and accepts only those of a revision or a later one from now on.</summary>
    public static void ForgetFiles(WatchedDirectory directory, Revision validFrom)
    {
        directory.FilesValidFrom = Revision.Max(directory.FilesValidFrom, validFrom);
        directory.Queue.ForgetFiles();
        directory.Activation?.Files = null;
    }

    private void StartFeed(WatchedDirectory directory, bool preferLocal)
    {
        if (!directory.IsSending)
        {
            directory.IsSending = true;
            directory.Feed ??= new(directory, tree);
            tree.Grains.Schedule(directory.Feed, preferLocal);
        }
    }
}
