namespace Orleans.Doozer.Runtime.Directories;

/// <summary>A revision that directories have reached, and the one that has not reached a later one, if any.</summary>
internal readonly record struct Progress(Revision Revision, WatchedDirectory? Slowest)
{
    public Progress LimitBy(WatchedDirectory directory) =>
        directory.Queue.Reached is { } reached && reached < Revision ? new(reached, directory) : this;
}

/// <summary>
/// Computes how far directories have come. An idle directory is at its parent's revision, so quiet watches advance without a
/// grain call. A parent acknowledges a batch only after its children have queued their parts. The tree's lock guards it.
/// </summary>
internal sealed class DirectoryProgress(DirectoryTable directories)
{
    private readonly HashSet<WatchedDirectory> _busy = [];

    /// <summary>Gets or sets the revision up to which the replica has passed on its changes.</summary>
    public Revision Routed { get; set; }

    /// <summary>Records that a directory's queue has changed.</summary>
    public void Update(WatchedDirectory directory)
    {
        if (directory.Queue.Reached is null)
        {
            _busy.Remove(directory);
        }
        else
        {
            _busy.Add(directory);
        }
    }

    /// <summary>Returns the progress of a directory, which its ancestors limit.</summary>
    public Progress Of(WatchedDirectory directory) => LimitByAncestors(new(Routed, null), directory.Path).LimitBy(directory);

    /// <summary>
    /// Returns the lowest progress of the directories above a subscriber's globs. No other directory delays it.
    /// </summary>
    public Progress Of(Subscriber subscriber)
    {
        var progress = new Progress(Routed, null);
        var patterns = subscriber.Patterns;

        // Either set can have many thousand members, so the loop runs over the smaller one.
        if (patterns.Count <= _busy.Count)
        {
            return patterns.Aggregate(progress, LimitByAncestors);
        }

        foreach (var directory in _busy)
        {
            if (HasPatternBelow(patterns, directory.Path))
            {
                progress = progress.LimitBy(directory);
            }
        }

        return progress;
    }

    // The character '0' follows '/', so the range contains the patterns that start with the directory.
    private static bool HasPatternBelow(SortedSet<string> patterns, string directory) => directory == DoozerPath.Root
        || (patterns.GetViewBetween(directory + '/', directory + '0').Min is { } first
            && DirectoryTable.IsBelow(first, directory));

    private Progress LimitByAncestors(Progress progress, string path)
    {
        for (var above = directories.FindNext(path, null); above is not null; above = directories.FindNext(path, above))
        {
            progress = progress.LimitBy(above);
        }

        return progress;
    }
}
