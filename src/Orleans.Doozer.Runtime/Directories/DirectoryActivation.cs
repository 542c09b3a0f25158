using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// The state and logic of one activation of a directory grain: its files, the index of its subscriptions, and the delivery to
/// its watches, observers and children. It runs in the grain's turns and is not thread-safe.
/// </summary>
/// <param name="tree">The store's directories.</param>
/// <param name="path">The directory.</param>
/// <param name="deactivate">Deactivates the grain. It is called on any thread.</param>
internal sealed class DirectoryActivation(DirectoryTree tree, string path, Action deactivate)
{
    private const int PageRevisions = 1024;
    private readonly List<Subscription> _matches = [];
    private readonly HashSet<Subscriber> _recipients = [];
    private GlobMap<Subscription> _index = new();
    private WatchedDirectory? _directory;
    private Revision _passedOn;
    private bool _isUnloaded;

    public string Path => path;

    /// <summary>
    /// Gets or sets the subtree after the last complete batch, or null if it is unknown. The tree's lock guards it.
    /// </summary>
    public Subtree? Files { get; set; }

    /// <summary>Gets whether the previous turn used up its time slice, so that the next one must yield first.</summary>
    public bool IsSlow { get; private set; }

    /// <summary>Records a client's call, which keeps the grain active if the budget has room for it.</summary>
    public void Use() => Load(isUse: true);

    /// <summary>Loads the old values of the page that <see cref="Apply"/> reads from the history next.</summary>
    /// <exception cref="DoozerUnavailableException">The node has stopped serving, or its disk is too slow.</exception>
    public Task LoadPageAsync(ChangeBatch batch, OldValueReader oldValues)
    {
        var from = _directory is null ? batch.From : tree.FindStart(_directory, batch);
        if (from is not { } first)
        {
            return Task.CompletedTask;
        }

        return oldValues.LoadChangesAsync(tree.Machine.History, first, PageRevisions, Contains, maxBytes: long.MaxValue);
    }

    /// <summary>Applies as much of a batch as fits into one time slice.</summary>
    /// <returns>The last revision of the batch that is applied.</returns>
    /// <exception cref="DoozerUnavailableException">The history is needed, and the node has stopped serving.</exception>
    public Revision Apply(ChangeBatch batch)
    {
        using var work = new SlowWorkLimiter(tree.Services.Time);
        if (Load(isUse: false) is not { } directory)
        {
            return batch.Through;
        }

        // A call that timed out can still arrive, before or after its retry.
        if (tree.FindStart(directory, batch) is not { } from)
        {
            return batch.Through;
        }

        var (changes, through) = batch.Changes is null
            ? ReadPage(directory, from, batch.Through)
            : (batch.Changes, batch.Through);
        if (through > _passedOn)
        {
            tree.PassOn(directory, changes, through == batch.Through ? batch.Files : null);
            _passedOn = through;
        }

        var applied = Deliver(changes, from, work) ?? through;
        if (tree.Acknowledge(directory, batch, applied))
        {
            PushToRecipients(work);
        }

        IsSlow = work.ShouldYield;
        return applied;
    }

    /// <inheritdoc cref="DirectoryTree.FilesOf"/>
    public Subtree GetFiles(Revision atLeast) => tree.FilesOf(_directory!, this, atLeast);

    /// <summary>Asks the grain to deactivate.</summary>
    public void Deactivate() => deactivate();

    /// <summary>Reports that the grain has deactivated. The next activation continues the deliveries.</summary>
    public void Unload()
    {
        _isUnloaded = true;
        WakeRecipients();
        foreach (var subscription in _index.Values)
        {
            subscription.Observer?.Stop(this);
        }

        if (_directory is not null)
        {
            tree.Unload(_directory, this);
        }
    }

    /// <summary>Updates the index from the silo's subscriptions. The first call loads them all.</summary>
    private WatchedDirectory? Load(bool isUse)
    {
        // A call that waited for a permit can continue after the grain has deactivated.
        if (_isUnloaded)
        {
            return null;
        }

        if (tree.Load(this, isUse, out var changed) is not { } directory)
        {
            deactivate();
            return null;
        }

        if (directory != _directory)
        {
            (_directory, _index, _passedOn) = (directory, new(), default);
        }

        foreach (var subscription in changed ?? [])
        {
            if (!_index.Remove(subscription.Glob, subscription))
            {
                _index.Add(subscription.Glob, subscription);
                subscription.Observer?.Start(this);
            }
        }

        return directory;
    }

    private bool Contains(string changed) => DirectoryTable.IsBelow(changed, path);

    /// <summary>
    /// Reads the subtree's changes in one page of the history, and returns the last revision that the page covers.
    /// </summary>
    private (List<DoozerEvent> Changes, Revision Through) ReadPage(WatchedDirectory directory, Revision from, Revision through)
    {
        var history = tree.Machine.History;
        var revisions = (int)Math.Min(PageRevisions, through.Value - from.Value + 1);
        var page = history.Read(from, revisions, Contains);
        if (!page.TooLate)
        {
            return ([.. page.Events], new(page.Next.Value - 1));
        }

        var compacted = new Revision(Math.Clamp(history.Oldest.Value - 1, from.Value, through.Value));
        tree.Skip(directory, from, compacted);
        return ([], compacted);
    }

    /// <summary>Delivers changes to the matching subscribers. Returns the last revision if the time slice ended first.</summary>
    private Revision? Deliver(List<DoozerEvent> changes, Revision from, SlowWorkLimiter work)
    {
        for (var index = ChangeBuffer.IndexOf(changes, from); index < changes.Count; index++)
        {
            var change = changes[index];
            _index.Find(change.Path, _matches);
            foreach (var match in _matches)
            {
                match.Subscriber.Deliver(change);
                _recipients.Add(match.Subscriber);
            }

            _matches.Clear();
            if (index + 1 < changes.Count && work.ShouldYield)
            {
                return change.Revision;
            }
        }

        return null;
    }

    /// <summary>
    /// Pushes the changes within the time slice. The other recipients are woken, and send theirs outside the turn.
    /// </summary>
    private void PushToRecipients(SlowWorkLimiter work)
    {
        try
        {
            foreach (var recipient in _recipients)
            {
                if (work.ShouldYield || recipient.TryPush?.Invoke() != true)
                {
                    recipient.Wake();
                }
            }

            _recipients.Clear();
        }
        finally
        {
            // The batch is acknowledged, so no retry would reach the recipients after a failed push.
            WakeRecipients();
        }
    }

    private void WakeRecipients()
    {
        foreach (var recipient in _recipients)
        {
            recipient.Wake();
        }

        _recipients.Clear();
    }
}
