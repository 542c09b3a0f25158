using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Groups the watches of a <see cref="WatchMultiplexer"/> by pattern, and tracks their progress. The multiplexer's lock
/// guards it.
/// </summary>
internal sealed class WatchInterests
{
    private readonly Dictionary<string, Interest> _byPattern = new(StringComparer.Ordinal);
    private readonly GlobMap<Interest> _byPath = new();
    private readonly List<Interest> _found = [];
    private long _changes;

    /// <summary>Gets the number of watched patterns.</summary>
    public int Count => _byPattern.Count;

    /// <summary>
    /// Gets the revision below which all events have been delivered to every watch whose stream update is applied. It is 0 before
    /// the first reply.
    /// </summary>
    public Revision Told { get; private set; }

    /// <summary>Adds a watch, and updates the stream unless the stream already covers it.</summary>
    public void Add(Subscription subscription, WatchConnection? connection)
    {
        if (!_byPattern.TryGetValue(subscription.Glob.Pattern, out var interest))
        {
            interest = new Interest();
            _byPattern.Add(subscription.Glob.Pattern, interest);
            _byPath.Add(subscription.Glob, interest);
        }

        interest.Subscriptions.Add(subscription);
        if (connection is not null)
        {
            Cover(interest, subscription, connection);
        }
    }

    /// <summary>Removes a watch if it is still present.</summary>
    public void Remove(Subscription subscription, WatchConnection? connection)
    {
        var glob = subscription.Glob;
        if (_byPattern.TryGetValue(glob.Pattern, out var interest)
            && interest.Subscriptions.Remove(subscription)
            && interest.Subscriptions.Count == 0)
        {
            _byPattern.Remove(glob.Pattern);
            _byPath.Remove(glob, interest);
            connection?.Remove(glob.Pattern);
        }
    }

    /// <summary>Finds the watches that match a path.</summary>
    public IEnumerable<Subscription> Find(string path)
    {
        _found.Clear();
        _byPath.Find(path, _found);
        return _found.Count == 1 ? _found[0].Subscriptions : _found.SelectMany(interest => interest.Subscriptions);
    }

    /// <summary>Adds all patterns to a new stream.</summary>
    public void AddAllTo(WatchConnection connection)
    {
        foreach (var (pattern, interest) in _byPattern)
        {
            interest.From = interest.Subscriptions.Min(subscription => subscription.Next);
            interest.Change = connection.Add(pattern, interest.From);
            foreach (var subscription in interest.Subscriptions)
            {
                subscription.Change = interest.Change;
            }
        }
    }

    /// <summary>Saves the progress of a lost stream in each watch.</summary>
    public void Disconnect()
    {
        foreach (var subscription in _byPattern.Values.SelectMany(interest => interest.Subscriptions))
        {
            subscription.Next = subscription.Change <= _changes
                ? Revision.Max(subscription.Next, Told)
                : subscription.Next;
            subscription.Change = 0;
        }

        (_changes, Told) = (0, default);
    }

    /// <summary>Records the progress that a reply reports for all watches.</summary>
    public void Advance(WatchStreamReply reply) => (_changes, Told) = (reply.Changes, reply.Next);

    /// <summary>Closes the watches of a pattern that the node rejected in an update.</summary>
    public void Refuse(string pattern, long change, WatchRefusal refusal, WatchConnection connection)
    {
        if (_byPattern.TryGetValue(pattern, out var interest))
        {
            // The node did not rewind to the rejected revision, so that update covers no later watch.
            interest.From = new(long.MaxValue);
            foreach (var subscription in interest.Subscriptions.Where(subscription => subscription.Change == change).ToList())
            {
                subscription.End(refusal);
                Remove(subscription, connection);
            }
        }
    }

    /// <summary>Closes all watches.</summary>
    public void EndAll(WatchRefusal refusal)
    {
        foreach (var subscription in _byPattern.Values.SelectMany(interest => interest.Subscriptions).ToList())
        {
            subscription.End(refusal);
            Remove(subscription, null);
        }
    }

    private void Cover(Interest interest, Subscription subscription, WatchConnection connection)
    {
        var isWatched = interest.Change > 0;
        var isMade = isWatched && interest.Change <= _changes;
        if (isMade && subscription.Next >= Told)
        {
            return;
        }

        if (isWatched && !isMade && subscription.Next >= interest.From)
        {
            subscription.Change = interest.Change;
            return;
        }

        var number = connection.Add(subscription.Glob.Pattern, subscription.Next);
        interest.From = number == interest.Change && interest.From < subscription.Next ? interest.From : subscription.Next;
        interest.Change = subscription.Change = number;
    }

    /// <summary>The watches of one pattern, and the number and start revision of the last update that contained it.</summary>
    private sealed class Interest
    {
        public HashSet<Subscription> Subscriptions { get; } = [];

        public long Change { get; set; }

        public Revision From { get; set; }
    }
}
