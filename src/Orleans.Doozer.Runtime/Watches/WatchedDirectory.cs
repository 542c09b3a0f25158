namespace Orleans.Doozer.Runtime.Watches;

/// <summary>One glob of a subscriber, rooted at the deepest directory that contains all its matches.</summary>
internal sealed class Subscription(Subscriber subscriber, Glob glob, WatchedDirectory directory)
{
    public Subscriber Subscriber => subscriber;

    public Glob Glob => glob;

    public WatchedDirectory Directory => directory;
}

/// <summary>The state of a directory that the silo keeps, so that it outlives the grain's activations.</summary>
internal sealed class WatchedDirectory(string path, DirectoryFeed feed)
{
    private readonly Lock _lock = new();
    private readonly HashSet<Subscription> _subscriptions = [];

    // The subscriptions that were added or removed since the activation last updated its index. An add and its remove cancel out.
    private HashSet<Subscription>? _changed;
    private DirectoryActivation? _activation;
    private volatile bool _isWatched;
    private bool _wasUsed = true;
    private bool _isRetired;

    public string Path => path;

    public DirectoryFeed Feed => feed;

    /// <summary>Gets whether a subscription is rooted here.</summary>
    public bool IsWatched => _isWatched;

    /// <summary>Gets whether the directory is watched and its activation's index lacks some changes.</summary>
    public bool HasStaleIndex
    {
        get
        {
            lock (_lock)
            {
                return _isWatched && _changed is { Count: > 0 };
            }
        }
    }

    /// <summary>Adds a subscription, or returns false if the directory is retired.</summary>
    public bool TryAdd(Subscription subscription)
    {
        lock (_lock)
        {
            if (!_isRetired)
            {
                _subscriptions.Add(subscription);
                Changed(subscription);
            }

            return !_isRetired;
        }
    }

    /// <summary>Removes a subscription, or returns false if it is not present.</summary>
    public bool Remove(Subscription subscription)
    {
        lock (_lock)
        {
            var isRemoved = _subscriptions.Remove(subscription);
            if (isRemoved)
            {
                Changed(subscription);
            }

            return isRemoved;
        }
    }

    public Subscription[] GetSubscriptions()
    {
        lock (_lock)
        {
            return [.. _subscriptions];
        }
    }

    /// <summary>Binds an activation to the directory, or returns false if the directory is retired.</summary>
    /// <param name="activation">The activation.</param>
    /// <param name="isNew">Whether the activation was not bound before, and must discard its index.</param>
    /// <param name="changed">
    /// The subscriptions that were added or removed since the last call, or all of them for a new activation. The caller toggles
    /// each one: it removes those that its index has, and adds the others.
    /// </param>
    public bool TryLoad(DirectoryActivation activation, out bool isNew, out HashSet<Subscription>? changed)
    {
        lock (_lock)
        {
            isNew = _activation != activation;
            changed = isNew ? [.. _subscriptions] : _changed;
            (_activation, _changed, _wasUsed) = (activation, null, true);
            return !_isRetired;
        }
    }

    public void Unload(DirectoryActivation activation)
    {
        lock (_lock)
        {
            if (_activation == activation)
            {
                (_activation, _changed) = (null, null);
            }
        }
    }

    /// <summary>Retires the directory if it is not watched and was not used since the previous call.</summary>
    /// <param name="evenIfUsed">Whether to ignore recent use.</param>
    /// <param name="activation">The activation to deactivate, if there is one.</param>
    public bool TryRetire(bool evenIfUsed, out DirectoryActivation? activation)
    {
        lock (_lock)
        {
            _isRetired |= !_isWatched && (evenIfUsed || !_wasUsed) && feed.Queue.TryClose();
            (activation, _wasUsed) = (_activation, false);
            return _isRetired;
        }
    }

    private void Changed(Subscription subscription)
    {
        (_isWatched, _wasUsed) = (_subscriptions.Count > 0, true);
        if (_activation is not null && !(_changed ??= []).Add(subscription))
        {
            _changed.Remove(subscription);
        }
    }
}
