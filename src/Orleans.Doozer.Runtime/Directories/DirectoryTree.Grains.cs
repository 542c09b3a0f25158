using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>The part of the tree that serves the activations and their feeds.</summary>
internal sealed partial class DirectoryTree
{
    /// <exception cref="DoozerUnavailableException">The node has stopped serving.</exception>
    public StateMachine Machine => _machine() ?? throw new DoozerUnavailableException($"store '{Store}' has stopped serving");

    /// <summary>Binds an activation to its directory. Returns null if the budget has no room for that directory.</summary>
    /// <param name="activation">The activation.</param>
    /// <param name="isUse">Whether a client called the grain, which keeps it active.</param>
    /// <param name="changed">
    /// The subscriptions that were added or removed since the last call, or all for a new activation.
    /// </param>
    public WatchedDirectory? Load(DirectoryActivation activation, bool isUse, out HashSet<Subscription>? changed)
    {
        lock (_lock)
        {
            SkipUnwatchedChanges();
            var directory = isUse ? _directories.TryOpen(activation.Path) : _directories.Find(activation.Path);
            if (directory is not null && directory.Activation != activation)
            {
                directory.Bind(activation);
                activation.Files = _machine() is { } machine ? Subtree.Of(machine.Current).Below(directory.Path) : null;
            }

            if (directory is not null && isUse)
            {
                _directories.Touch(directory);
            }

            changed = directory?.TakeChanged();
            return directory;
        }
    }

    /// <summary>Reports that a grain has deactivated. It is activated again if it has observers, which need heartbeats.</summary>
    public void Unload(WatchedDirectory directory, DirectoryActivation activation)
    {
        lock (_lock)
        {
            if (directory.Activation != activation)
            {
                return;
            }

            directory.Bind(null);
            if (directory.Subscriptions.Any(subscription => subscription.Observer is not null))
            {
                _router.Call(directory);
            }
        }
    }

    /// <inheritdoc cref="DirectoryQueue.FindStart"/>
    public Revision? FindStart(WatchedDirectory directory, ChangeBatch batch)
    {
        lock (_lock)
        {
            return directory.Queue.FindStart(batch);
        }
    }

    /// <inheritdoc cref="ChangeRouter.Route"/>
    public void PassOn(WatchedDirectory parent, IReadOnlyList<DoozerEvent> changes, Subtree? files)
    {
        lock (_lock)
        {
            _router.Route(parent, changes, files);
        }
    }

    /// <inheritdoc cref="ChangeRouter.Skip"/>
    public void Skip(WatchedDirectory directory, Revision from, Revision through)
    {
        lock (_lock)
        {
            _router.Skip(directory.Path, from, through);
        }
    }

    /// <summary>Records how much of a batch a directory has applied, and returns whether that is all of it.</summary>
    public bool Acknowledge(WatchedDirectory directory, ChangeBatch batch, Revision applied)
    {
        lock (_lock)
        {
            directory.IsUnreachable = false;
            if (!directory.Queue.Acknowledge(applied))
            {
                return false;
            }

            _progress.Update(directory);

            // The files change together with the directory's revision. Those of a new activation can be ahead of the batch.
            if (directory.Activation is { } activation && !(activation.Files?.Revision >= batch.Through))
            {
                activation.Files = batch.Files?.Revision >= directory.FilesValidFrom ? batch.Files : null;
            }

            var waiters = directory.Waiters;
            directory.Waiters = null;
            foreach (var waiter in waiters ?? [])
            {
                waiter.Wake();
            }

            return true;
        }
    }

    /// <summary>
    /// Returns an activation's files at the revision that its directory has reached. An activation that has none, or whose
    /// directory has not reached <paramref name="atLeast"/>, takes the replica's current files instead.
    /// </summary>
    public Subtree FilesOf(WatchedDirectory directory, DirectoryActivation activation, Revision atLeast)
    {
        lock (_lock)
        {
            var files = activation.Files?.At(_progress.Of(directory).Revision);
            return files?.Revision >= atLeast ? files : Subtree.Of(Machine.Current).Below(directory.Path);
        }
    }

    /// <summary>
    /// Releases the files of directories that have been idle for the whole history. In a store that is defragmented, they have
    /// become a second copy.
    /// </summary>
    private void ReleaseDefragmentedFiles()
    {
        if (_machine() is not { } machine || !machine.Options.Defragments(machine.Current.FileCount))
        {
            return;
        }

        foreach (var directory in _directories.All)
        {
            if (directory.Activation is { } activation && activation.Files?.Revision.Next < machine.History.Oldest)
            {
                activation.Files = null;
            }
        }
    }

    /// <summary>Returns the next batch for a directory's grain, or null if its feed must stop.</summary>
    public ChangeBatch? NextBatch(WatchedDirectory directory)
    {
        lock (_lock)
        {
            var batch = directory.Queue.Peek() ?? (directory.NeedsCall ? ChangeBatch.Empty : null);
            directory.NeedsCall = false;
            if (batch is null || _isDisposed)
            {
                (directory.IsSending, directory.IsUnreachable) = (false, false);
                return null;
            }

            return batch;
        }
    }

    /// <summary>
    /// Records a failed call of a directory's grain. Streams that wait for an unreachable one move to another node.
    /// </summary>
    public void ReportFailure(WatchedDirectory directory, bool isUnreachable)
    {
        lock (_lock)
        {
            directory.NeedsCall = directory.Subscriptions.Count > 0;
            directory.Queue.ForgetFiles();
            if (isUnreachable && !directory.IsUnreachable && directory.Queue.Reached is not null)
            {
                directory.IsUnreachable = true;
                WakeAll();
            }
        }
    }
}
