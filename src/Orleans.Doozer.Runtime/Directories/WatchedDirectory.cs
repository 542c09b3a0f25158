namespace Orleans.Doozer.Runtime.Directories;

/// <summary>One glob of a subscriber, and the directory that serves it.</summary>
internal sealed class Subscription(Subscriber subscriber, Glob glob, WatchedDirectory directory)
{
    public Subscriber Subscriber => subscriber;

    public Glob Glob => glob;

    public WatchedDirectory Directory => directory;

    /// <summary>Gets the observer that the directory's grain pushes the changes to, or null if a client polls for them.</summary>
    public ObserverDelivery? Observer { get; init; }
}

/// <summary>The state of a directory that must outlive its grain's activations. The tree's lock guards it.</summary>
internal sealed class WatchedDirectory(string path, MemoryAccount buffers)
{
    // The subscriptions that were added or removed since the activation last updated its index. An add and its remove cancel out.
    private HashSet<Subscription>? _changed;

    public string Path => path;

    public DirectoryQueue Queue { get; } = new(buffers);

    public HashSet<Subscription> Subscriptions { get; } = [];

    public DirectoryActivation? Activation { get; private set; }

    /// <summary>Gets or sets the feed, which exists from the first call of the grain.</summary>
    public DirectoryFeed? Feed { get; set; }

    /// <summary>Gets or sets whether the feed is running.</summary>
    public bool IsSending { get; set; }

    /// <summary>Gets or sets whether the grain must be called even if there is no change.</summary>
    public bool NeedsCall { get; set; }

    /// <summary>Gets or sets whether the latest calls of the grain failed.</summary>
    public bool IsUnreachable { get; set; }

    /// <summary>Gets or sets whether the directory was used since the previous sweep.</summary>
    public bool WasUsed { get; set; }

    /// <summary>Gets or sets the oldest revision whose files are valid. The directory has missed changes up to it.</summary>
    public Revision FilesValidFrom { get; set; }

    /// <summary>Gets or sets the subscribers that have later changes, and wait for this directory to catch up.</summary>
    public HashSet<Subscriber>? Waiters { get; set; }

    /// <summary>Gets or sets the directory's place among those without a subscription.</summary>
    public LinkedListNode<WatchedDirectory>? Unwatched { get; set; }

    public bool HasStaleIndex => _changed is { Count: > 0 };

    /// <summary>Records that a subscription was added or removed.</summary>
    public void Toggle(Subscription subscription)
    {
        if (Activation is null)
        {
            return;
        }

        _changed ??= [];
        if (!_changed.Remove(subscription))
        {
            _changed.Add(subscription);
        }
    }

    /// <summary>Sets the activation. All subscriptions are new to it.</summary>
    public void Bind(DirectoryActivation? activation)
    {
        Activation?.Files = null;
        Activation = activation;
        _changed = activation is null ? null : [.. Subscriptions];
    }

    /// <summary>Returns the subscriptions that were added or removed since the last call.</summary>
    public HashSet<Subscription>? TakeChanged()
    {
        var changed = _changed;
        _changed = null;
        return changed;
    }
}
