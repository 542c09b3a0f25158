using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Groups the watches of a <see cref="WatchMultiplexer"/> by pattern, and tracks their progress. The multiplexer's lock
/// guards it.
/// </summary>
internal sealed class WatchGroups
{
    private readonly Dictionary<string, WatchGroup> _byPattern = new(StringComparer.Ordinal);
    private readonly GlobMap<WatchGroup> _byPath = new();
    private readonly List<WatchGroup> _found = [];
    private long _appliedUpdate;

    // No watch is due for a report of its progress before this revision.
    private long _progressDue = long.MaxValue;

    /// <summary>Gets the number of watched patterns.</summary>
    public int Count => _byPattern.Count;

    /// <summary>
    /// Gets the revision below which all events have been delivered to every watch whose stream update is applied. It is 0 before
    /// the first reply.
    /// </summary>
    public Revision DeliveredUpTo { get; private set; }

    /// <summary>Adds a watch, and updates the stream unless the stream already covers it.</summary>
    public void Add(Subscription subscription, WatchConnection? connection)
    {
        if (!_byPattern.TryGetValue(subscription.Glob.Pattern, out var group))
        {
            group = new WatchGroup();
            _byPattern.Add(subscription.Glob.Pattern, group);
            _byPath.Add(subscription.Glob, group);
        }

        group.Subscriptions.Add(subscription);
        _progressDue = Math.Min(_progressDue, subscription.ProgressDue.Value);
        if (connection is not null)
        {
            Cover(group, subscription, connection);
        }
    }

    /// <summary>Removes a watch if it is still present.</summary>
    public void Remove(Subscription subscription, WatchConnection? connection)
    {
        var glob = subscription.Glob;
        if (_byPattern.TryGetValue(glob.Pattern, out var group)
            && group.Subscriptions.Remove(subscription)
            && group.Subscriptions.Count == 0)
        {
            _byPattern.Remove(glob.Pattern);
            _byPath.Remove(glob, group);
            connection?.Remove(glob.Pattern);
        }
    }

    /// <summary>Finds the watches that match a path.</summary>
    public IEnumerable<Subscription> Find(string path)
    {
        _found.Clear();
        _byPath.Find(path, _found);
        return _found.Count == 1 ? _found[0].Subscriptions : _found.SelectMany(group => group.Subscriptions);
    }

    /// <summary>Adds all patterns to a new stream.</summary>
    public void AddAllTo(WatchConnection connection)
    {
        foreach (var (pattern, group) in _byPattern)
        {
            group.From = group.Subscriptions.Min(subscription => subscription.Next);
            group.UpdateNumber = connection.Add(pattern, group.From);
            foreach (var subscription in group.Subscriptions)
            {
                subscription.UpdateNumber = group.UpdateNumber;
            }
        }
    }

    /// <summary>Saves the progress of a lost stream in each watch.</summary>
    public void Disconnect()
    {
        foreach (var subscription in _byPattern.Values.SelectMany(group => group.Subscriptions))
        {
            subscription.Next = subscription.UpdateNumber <= _appliedUpdate
                ? Revision.Max(subscription.Next, DeliveredUpTo)
                : subscription.Next;
            subscription.UpdateNumber = 0;
        }

        (_appliedUpdate, DeliveredUpTo) = (0, default);
    }

    /// <summary>Records the progress that a reply reports for all watches.</summary>
    public void Advance(WatchStreamReply reply) => (_appliedUpdate, DeliveredUpTo) = (reply.Changes, reply.Next);

    /// <summary>Reports the progress of the last reply to the watches that are due, and that the reply covers.</summary>
    public void PublishProgress(Revision completeThrough)
    {
        if (completeThrough.Value < _progressDue)
        {
            return;
        }

        _progressDue = long.MaxValue;
        foreach (var subscription in _byPattern.Values.SelectMany(group => group.Subscriptions))
        {
            if (subscription.ProgressDue <= completeThrough && subscription.UpdateNumber <= _appliedUpdate)
            {
                subscription.PublishProgress(completeThrough);
            }

            _progressDue = Math.Min(_progressDue, subscription.ProgressDue.Value);
        }
    }

    /// <summary>Closes the watches of a pattern that the node rejected in an update.</summary>
    public void Refuse(string pattern, long change, WatchRefusal refusal, WatchConnection connection)
    {
        if (_byPattern.TryGetValue(pattern, out var group))
        {
            // The node did not rewind to the rejected revision, so that update covers no later watch.
            group.From = new(long.MaxValue);
            foreach (var subscription in group.Subscriptions.Where(subscription => subscription.UpdateNumber == change).ToList())
            {
                subscription.Close(refusal);
                Remove(subscription, connection);
            }
        }
    }

    /// <summary>Closes all watches.</summary>
    public void CloseAll(WatchRefusal refusal)
    {
        foreach (var subscription in _byPattern.Values.SelectMany(group => group.Subscriptions).ToList())
        {
            subscription.Close(refusal);
            Remove(subscription, null);
        }
    }

    private void Cover(WatchGroup group, Subscription subscription, WatchConnection connection)
    {
        var isWatched = group.UpdateNumber > 0;
        var isApplied = isWatched && group.UpdateNumber <= _appliedUpdate;
        if (isApplied && subscription.Next >= DeliveredUpTo)
        {
            return;
        }

        if (isWatched && !isApplied && subscription.Next >= group.From)
        {
            subscription.UpdateNumber = group.UpdateNumber;
            return;
        }

        var number = connection.Add(subscription.Glob.Pattern, subscription.Next);
        group.From = number == group.UpdateNumber && group.From < subscription.Next ? group.From : subscription.Next;
        group.UpdateNumber = subscription.UpdateNumber = number;
    }

    /// <summary>The watches of one pattern, and the number and start revision of the last update that contained it.</summary>
    private sealed class WatchGroup
    {
        public HashSet<Subscription> Subscriptions { get; } = [];

        public long UpdateNumber { get; set; }

        public Revision From { get; set; }
    }
}
