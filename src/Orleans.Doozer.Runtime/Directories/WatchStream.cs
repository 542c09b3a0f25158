using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>All watches of one client on this node. They share one subscriber, so each change is sent only once.</summary>
internal sealed class WatchStream
{
    private const int MaxEvents = 1000;

    // An election takes less time than this, so a normal leader change does not move streams to other nodes.
    private static readonly TimeSpan MaxLeaderless = TimeSpan.FromSeconds(2);
    private readonly Lock _lock = new();
    private readonly ReplicaHost _host;
    private readonly DirectoryTree _tree;
    private readonly TimeProvider _time;
    private readonly Dictionary<string, Subscription> _subscriptions = new(StringComparer.Ordinal);
    private readonly GlobMap<bool> _wildcards = new();
    private volatile PagePusher? _pusher;
    private ObserverSink? _observerSink;
    private volatile bool _isClosed;
    private long _subscriptionVersion;
    private int _requests;
    private long _lastRequest;

    /// <param name="host">The store.</param>
    /// <param name="tree">The store's directories.</param>
    /// <param name="time">The clock.</param>
    /// <param name="start">
    /// A revision that no glob of the stream starts before. A lagging node skips the changes up to it.
    /// </param>
    public WatchStream(ReplicaHost host, DirectoryTree tree, TimeProvider time, Revision start = default)
    {
        (_host, _time, _lastRequest) = (host, time, time.GetTimestamp());
        Start = Revision.Max(host.Machine?.Current.Revision.Next ?? default, start);
        _tree = tree;
        Subscriber = tree.CreateSubscriber(Start);
        Subscriber.TryPush = TryPush;
    }

    /// <summary>Gets the first revision that the stream sends, unless a glob starts earlier.</summary>
    public Revision Start { get; }

    public Subscriber Subscriber { get; }

    /// <summary>Gets the time since the last request completed, or zero while a request is pending.</summary>
    public TimeSpan IdleTime =>
        Volatile.Read(ref _requests) > 0 ? TimeSpan.Zero : _time.GetElapsedTime(Volatile.Read(ref _lastRequest));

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

            var refused = change.Added.Select(added => Add(added)).OfType<RefusedGlob>().ToArray();

            _subscriptionVersion = change.Number;
            return refused;
        }
    }

    /// <summary>Keeps the sink of a new request until the next one, and releases that of the previous request.</summary>
    public void Attach(ObserverSink sink)
    {
        lock (_lock)
        {
            _observerSink?.Dispose();
            _observerSink = sink;
            if (_isClosed)
            {
                sink.Dispose();
            }
        }
    }

    /// <summary>Reads the next changes, and waits if there are none.</summary>
    /// <param name="request">The request.</param>
    /// <param name="sink">Takes pages while the request continues to wait. The result is then the first page that it refuses, or
    /// an empty page when the wait is over.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="DoozerUnavailableException">This node has stopped serving, or the stream is closed.</exception>
    public async Task<WatchStreamReply> FollowAsync(
        WatchStreamRequest request, PageSink? sink, CancellationToken cancellationToken)
    {
        var limit = Math.Clamp(request.Limit, 1, MaxEvents);
        var pusher = sink is null ? null : new PagePusher(sink, limit);
        _pusher = pusher;
        Interlocked.Increment(ref _requests);
        try
        {
            using var timeout = new CancellationTokenSource(request.MaxWait, _time);
            using var canceled = cancellationToken.UnsafeRegister(
                static source => ((CancellationTokenSource)source!).Cancel(), timeout);

            // A request that does not wait asks for what the history has, however long that takes.
            var scanDeadline = request.MaxWait > TimeSpan.Zero ? timeout.Token : cancellationToken;
            while (true)
            {
                var (delivery, changes) = pusher?.TakeUnsent() ?? Take(limit);
                var reply = delivery.HistoryFrom is { } from
                    ? await ReadHistoryAsync(from, delivery.Next, limit, changes, scanDeadline).ConfigureAwait(false)
                    : CreatePage(await GetMachineAsync(), delivery, changes);
                ThrowIfClosed();
                if (reply.Events.Length > 0 && sink is not null && TrySend(sink, reply))
                {
                    // The request may have begun on a connection's reading loop, which a backlog of pages must not delay.
                    await Task.Yield();
                    continue;
                }

                if (reply.Events.Length > 0 || reply.Status.Error != DoozerErrorCode.None)
                {
                    _tree.Services.Metrics.RecordWatchEvents(reply.Events.Length);
                    return reply;
                }

                if (DescribeStall(delivery) is { } cause)
                {
                    // This node cannot know that nothing has changed. The client reopens the stream at another node.
                    var detail = $"node {_host.Self} may be missing changes: {cause}; use another node";
                    return new(HistoryRange.StatusOf(_host.Machine, DoozerErrorCode.Unavailable, detail), [], default, 0);
                }

                if (timeout.IsCancellationRequested)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    return reply;
                }

                if (delivery.HistoryFrom is null)
                {
                    pusher?.Release();
                    await delivery.Woken.WaitAsync(GetTimeUntilStall(), _time, timeout.Token)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    await (pusher?.ReclaimAsync() ?? Task.CompletedTask).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            Interlocked.CompareExchange(ref _pusher, null, pusher);
            Volatile.Write(ref _lastRequest, _time.GetTimestamp());
            Interlocked.Decrement(ref _requests);
        }
    }

    private static WatchStreamReply CreatePage(StateMachine machine, Delivery delivery, long changes) =>
        new(HistoryRange.StatusOf(machine), delivery.Events, delivery.Next, changes)
        {
            CompleteThrough = machine.History.LastTransactionEndBefore(delivery.Next),
        };

    /// <inheritdoc cref="Subscriber.TryPush"/>
    private bool TryPush()
    {
        if (_pusher is not { } pusher || !pusher.TryBorrow())
        {
            return false;
        }

        try
        {
            if (pusher.Unsent is not null || _host.Machine is not { } machine)
            {
                return false;
            }

            pusher.Unsent = TakeUnlessBusy(pusher.Limit);
            if (pusher.Unsent is not ({ Events.Length: > 0 } delivery, var changes)
                || !TrySend(pusher.Sink, CreatePage(machine, delivery, changes)))
            {
                return false;
            }

            pusher.Unsent = null;
            return !delivery.HasMore;
        }
        finally
        {
            pusher.Release();
        }
    }

    private bool TrySend(PageSink sink, WatchStreamReply page)
    {
        if (!sink(page))
        {
            return false;
        }

        _tree.Services.Metrics.RecordWatchEvents(page.Events.Length);
        return true;
    }

    /// <summary>
    /// Returns what to send next. The lock keeps it consistent with the number of the latest change to the stream's globs.
    /// The client ignores events for a glob that was added after the reply's change number, so a range that already included
    /// such a glob would lose its events.
    /// </summary>
    private StreamDelivery Take(int limit)
    {
        lock (_lock)
        {
            ThrowIfClosed();
            return new(_tree.Take(Subscriber, limit), _subscriptionVersion);
        }
    }

    /// <summary>Takes nothing while the client changes its globs, for which a grain's other subscribers must not wait.</summary>
    private StreamDelivery? TakeUnlessBusy(int limit)
    {
        if (!_lock.TryEnter())
        {
            return null;
        }

        try
        {
            return _isClosed ? null : Take(limit);
        }
        finally
        {
            _lock.Exit();
        }
    }

    /// <summary>Fails the request, because a closed stream matches nothing and its progress would skip events.</summary>
    private void ThrowIfClosed()
    {
        if (_isClosed)
        {
            throw new DoozerUnavailableException($"node {_host.Self} has closed the watch stream; open a new one");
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
            Subscriber.Close();
            _observerSink?.Dispose();
        }
    }

    /// <summary>Adds a glob, and returns the reason if it is rejected.</summary>
    public RefusedGlob? Add(WatchedGlob added, ObserverDelivery? observer = null)
    {
        lock (_lock)
        {
            return AddCore(added, observer);
        }
    }

    private RefusedGlob? AddCore(WatchedGlob added, ObserverDelivery? observer)
    {
        if (!Glob.TryParse(added.Glob, out var glob))
        {
            return new(added.Glob, DoozerErrorCode.BadPath, $"invalid glob pattern: {added.Glob}");
        }

        var machine = _host.RequiredMachine;
        var from = Revision.Max(added.From, new(1));
        if (from < machine.History.Oldest || machine.History.FindLastPurged(ReadScope.Of(glob), from) is not null)
        {
            return new(added.Glob, DoozerErrorCode.TooLate, HistoryRange.TooLateDetail(machine, from));
        }

        if (_subscriptions.ContainsKey(added.Glob))
        {
            _tree.Resume(Subscriber, from);
            return null;
        }

        try
        {
            _subscriptions[added.Glob] = _tree.Subscribe(Subscriber, glob, from, observer);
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
        _tree.Unsubscribe(subscription);
    }

    private bool IsWatched(string path)
    {
        lock (_lock)
        {
            // A literal glob is its own path.
            return _subscriptions.ContainsKey(path) || _wildcards.Contains(path, true);
        }
    }

    // The wait cannot be canceled, because the changes that were just taken would be lost.
    private ConfiguredValueTaskAwaitable<StateMachine> GetMachineAsync() =>
        _host.GetMachineAsync(CancellationToken.None).ConfigureAwait(false);

    /// <summary>Limits a wait that begins without a leader, so that the client need not sit out another whole poll.</summary>
    private TimeSpan GetTimeUntilStall()
    {
        var leaderless = _host.Leaderless;
        if (leaderless == TimeSpan.Zero)
        {
            return Timeout.InfiniteTimeSpan;
        }

        return TimeSpan.FromMilliseconds(Math.Max(Math.Ceiling((MaxLeaderless - leaderless).TotalMilliseconds), 1));
    }

    private string? DescribeStall(Delivery delivery)
    {
        if (_host.Leaderless >= MaxLeaderless || _host.IsBacklogged)
        {
            return "it has no leader, or its disk is stalled";
        }

        return delivery.Unreachable is { } path ? $"the grain of directory {path} does not answer" : null;
    }

    private async ValueTask<WatchStreamReply> ReadHistoryAsync(
        Revision from, Revision end, int limit, long changes, CancellationToken deadline)
    {
        var machine = await GetMachineAsync();
        var range = await HistoryRange
            .ReadAsync(machine, from, new(end.Value - 1), limit, IsWatched, _time, deadline, _host.OldValues)
            .ConfigureAwait(false);
        if (range.Next < end)
        {
            Subscriber.Rewind(range.Next);
        }

        return new(range.StatusOf(machine, from), [.. range.Events], range.Next, changes)
        {
            CompleteThrough = machine.History.LastTransactionEndBefore(range.Next),
        };
    }
}
