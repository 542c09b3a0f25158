using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Replication;

namespace Orleans.Doozer.Runtime.Watches;

/// <summary>All watches of one client on this node. They share one subscriber, so each change is read only once.</summary>
/// <param name="host">The store.</param>
/// <param name="time">The clock.</param>
/// <param name="start">A revision that no glob of the stream starts before. A lagging node skips the changes up to it.</param>
internal sealed class WatchStream(StoreHost host, TimeProvider time, Revision start = default)
{
    private const int MaxEvents = 1000;

    // An election takes less time than this, so a normal leader change does not move streams to other nodes.
    private static readonly TimeSpan MaxLeaderless = TimeSpan.FromSeconds(2);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Subscription> _subscriptions = new(StringComparer.Ordinal);
    private readonly GlobMap<bool> _wildcards = new();
    private readonly Subscriber _subscriber = new(Revision.Max(host.Machine?.History.Head.Next ?? default, start));
    private volatile bool _isClosed;
    private long _subscriptionVersion;
    private int _requests;
    private long _lastRequest = time.GetTimestamp();

    /// <summary>Gets the time since the last request completed, or zero while a request is pending.</summary>
    public TimeSpan IdleTime =>
        Volatile.Read(ref _requests) > 0 ? TimeSpan.Zero : time.GetElapsedTime(Volatile.Read(ref _lastRequest));

    /// <summary>Adds and removes globs. Returns null if the change is out of sequence or the stream is closed.</summary>
    public RefusedGlob[]? TryUpdateSubscriptions(WatchStreamChange change)
    {
        lock (_lock)
        {
            if (_isClosed || change.Number != _subscriptionVersion + 1)
            {
                return null;
            }

            foreach (var pattern in change.Removed)
            {
                if (_subscriptions.Remove(pattern, out var subscription))
                {
                    Unsubscribe(subscription);
                }
            }

            var refused = change.Added.Select(Add).OfType<RefusedGlob>().ToArray();

            _subscriptionVersion = change.Number;
            return refused;
        }
    }

    /// <summary>Reads the next changes, and waits if there are none.</summary>
    /// <exception cref="DoozerUnavailableException">This node has stopped serving, or the stream is closed.</exception>
    public async Task<WatchStreamReply> FollowAsync(WatchStreamRequest request, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _requests);
        try
        {
            using var timeout = new CancellationTokenSource(request.MaxWait, time);
            using var canceled = cancellationToken.UnsafeRegister(
                static source => ((CancellationTokenSource)source!).Cancel(), timeout);
            var limit = Math.Clamp(request.Limit, 1, MaxEvents);
            while (true)
            {
                var (unread, changes) = Take();

                // If this were used after an await, a waiting stream would keep a replaced state in memory.
                var machine = host.RequiredMachine;
                if (unread.From <= unread.Through)
                {
                    var reply = await ReadAsync(machine, unread, limit, changes, cancellationToken).ConfigureAwait(false);
                    ThrowIfClosed();
                    if (reply.Events.Length > 0 || reply.Status.Error != DoozerErrorCode.None)
                    {
                        return reply;
                    }
                }

                if (host.Leaderless >= MaxLeaderless || host.IsBacklogged)
                {
                    // This node cannot know that nothing has changed. The client reopens the stream at another node.
                    var detail = $"node {host.Self} may be missing changes: "
                        + "it has no leader, or its disk is stalled; use another node";
                    return new(HistoryRange.StatusOf(host.Machine, DoozerErrorCode.Unavailable, detail), [], default, 0);
                }
                else if (timeout.IsCancellationRequested)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    return new(HistoryRange.StatusOf(host.RequiredMachine), [], unread.Through.Next, changes);
                }
                else
                {
                    await unread.Woken.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
        finally
        {
            Volatile.Write(ref _lastRequest, time.GetTimestamp());
            Interlocked.Decrement(ref _requests);
        }
    }

    /// <summary>
    /// Returns the range to read, and the number of the latest change to the stream's globs. The lock keeps the two consistent.
    /// The client ignores events for a glob that was added after the reply's change number, so a range that already included
    /// such a glob would lose its events.
    /// </summary>
    private (UnreadRange Unread, long Changes) Take()
    {
        lock (_lock)
        {
            ThrowIfClosed();
            return (host.Directories.Take(_subscriber), _subscriptionVersion);
        }
    }

    /// <summary>Fails the request, because a closed stream matches nothing and its progress would skip events.</summary>
    private void ThrowIfClosed()
    {
        if (_isClosed)
        {
            throw new DoozerUnavailableException($"node {host.Self} has closed the watch stream; open a new one");
        }
    }

    /// <summary>Closes the stream and unsubscribes all its globs.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            foreach (var subscription in _subscriptions.Values)
            {
                Unsubscribe(subscription);
            }

            _subscriptions.Clear();
            _subscriber.Wake();
        }
    }

    private RefusedGlob? Add(WatchedGlob added)
    {
        if (!Glob.TryParse(added.Glob, out var glob))
        {
            return new(added.Glob, DoozerErrorCode.BadPath, $"invalid glob pattern: {added.Glob}");
        }

        var machine = host.RequiredMachine;
        var from = Revision.Max(added.From, new(1));
        if (from < machine.History.Oldest)
        {
            return new(added.Glob, DoozerErrorCode.TooLate, HistoryRange.TooLateDetail(machine, from));
        }

        if (_subscriptions.ContainsKey(added.Glob))
        {
            host.Directories.Rewind(_subscriber, from);
            return null;
        }

        try
        {
            _subscriptions[added.Glob] = host.Directories.Subscribe(_subscriber, glob, from);
            if (!glob.IsLiteral)
            {
                _wildcards.Add(glob, true);
            }

            return null;
        }
        catch (DoozerException exception)
        {
            return new(added.Glob, exception.Code, exception.Message);
        }
    }

    private void Unsubscribe(Subscription subscription)
    {
        _wildcards.Remove(subscription.Glob, true);
        host.Directories.Unsubscribe(subscription);
    }

    private bool IsWatched(DoozerEvent change)
    {
        lock (_lock)
        {
            // A literal glob is its own path.
            return _subscriptions.ContainsKey(change.Path) || _wildcards.Contains(change.Path, true);
        }
    }

    private async ValueTask<WatchStreamReply> ReadAsync(
        StateMachine machine, UnreadRange unread, int limit, long changes, CancellationToken cancellationToken)
    {
        var range = await HistoryRange.ReadAsync(machine, unread.From, unread.Through, limit, IsWatched, time, cancellationToken)
            .ConfigureAwait(false);
        if (range.Next <= unread.Through && !range.TooLate)
        {
            _subscriber.Rewind(range.Next);
        }

        return new(range.StatusOf(machine, unread.From), [.. range.Events], range.Next, changes);
    }
}
