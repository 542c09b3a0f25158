namespace Orleans.Doozer.Runtime.Watches;

/// <summary>
/// The state and logic of one activation of a directory grain: the matching index of the subscriptions rooted at the directory,
/// the router to its children, and the last applied revision. It runs in the grain's turns and is not thread-safe.
/// </summary>
/// <param name="tree">The store's directories.</param>
/// <param name="path">The directory.</param>
/// <param name="deactivate">Deactivates the grain. It is called on any thread.</param>
internal sealed class DirectoryActivation(DirectoryTree tree, string path, Action deactivate)
{
    private readonly ChangeRouter _children = new(tree, path);
    private readonly List<Subscription> _matches = [];
    private GlobMap<Subscription> _index = new();
    private WatchedDirectory? _directory;
    private Revision _applied;

    /// <summary>Updates the index from the silo's subscriptions. The first call loads them all.</summary>
    public void Load()
    {
        bool isNew;
        HashSet<Subscription>? changed;
        while (_directory is null || !_directory.TryLoad(this, out isNew, out changed))
        {
            _directory = tree.Open(path, _directory, out _);
        }

        if (isNew)
        {
            _index = new();
        }

        if (changed is null)
        {
            return;
        }

        foreach (var subscription in changed)
        {
            _ = _index.Remove(subscription.Glob, subscription) || _index.Add(subscription.Glob, subscription);
        }
    }

    /// <summary>Applies a batch, or one page of it if it must be read from the history.</summary>
    /// <returns>The last revision of the batch that is applied.</returns>
    /// <exception cref="DoozerUnavailableException">The history is needed, and the node has stopped serving.</exception>
    public Revision Apply(ChangeBatch batch)
    {
        Load();

        // A call that timed out can still arrive, before or after its retry.
        var from = Revision.Max(batch.From, _applied.Next);
        if (from > batch.Through)
        {
            return batch.Through;
        }

        try
        {
            if (batch.Changes is null)
            {
                var history = tree.History ?? throw new DoozerUnavailableException($"store '{tree.Store}' has stopped serving");
                return _applied = _children.Replay(history, from, batch.Through, Apply);
            }

            foreach (var change in batch.Changes)
            {
                if (change.Revision >= from)
                {
                    Apply(change);
                }
            }

            return _applied = batch.Through;
        }
        finally
        {
            _children.Flush();
        }
    }

    /// <summary>Asks the grain to deactivate.</summary>
    public void Deactivate() => deactivate();

    /// <summary>Reports that the grain has deactivated.</summary>
    public void Unload() => _directory?.Unload(this);

    private void Apply(PathChange change)
    {
        _index.Find(change.Path, _matches);
        foreach (var match in _matches)
        {
            match.Subscriber.Notify(change.Revision, change.Revision);
        }

        _matches.Clear();
        _children.Route(change);
    }
}
