using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// A watch stream on one node. Updates to its patterns are sent one at a time, each with everything queued in the meantime.
/// After any lost call the stream is unusable, because the content of the lost reply is unknown.
/// </summary>
internal sealed class WatchConnection
{
    private static readonly TimeSpan UpdateTimeout = TimeSpan.FromSeconds(3);
    private readonly Guid _stream = Guid.NewGuid();
    private readonly Lock _lock = new();
    private readonly Action<WatchConnection, long, RefusedGlob> _onRefused;
    private readonly Action<WatchConnection> _onPages;
    private readonly PendingWatchUpdates _changes;

    // Pages stay here only while they wait for an acknowledgment, and the next request waits too, so the credit bounds them.
    private readonly Queue<WatchStreamReply> _pages = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasServed;
    private bool _isSending;
    private (long Number, TaskCompletionSource Answered)? _sent;

    /// <param name="node">The node that serves the stream.</param>
    /// <param name="onPages">Called when <see cref="TakePage"/> may have a result, possibly on the connection's reader.</param>
    /// <param name="onRefused">Called for each pattern that the node rejects, with the number of its update.</param>
    public WatchConnection(WatchNode node, Action<WatchConnection> onPages, Action<WatchConnection, long, RefusedGlob> onRefused)
    {
        Node = node;
        _onPages = onPages;
        _onRefused = onRefused;
        _changes = new(_stream);
    }

    /// <summary>Gets the node that serves the stream.</summary>
    public WatchNode Node { get; }

    /// <summary>Gets whether at least one page has been taken.</summary>
    public bool HasServed => _hasServed;

    /// <summary>Starts watching a pattern from a revision.</summary>
    /// <returns>The number of the update that will contain the pattern.</returns>
    public long Add(string pattern, Revision from)
    {
        lock (_lock)
        {
            Send();
            return _changes.Add(pattern, from);
        }
    }

    /// <summary>Stops watching a pattern.</summary>
    public void Remove(string pattern)
    {
        lock (_lock)
        {
            Send();
            _changes.Remove(pattern);
        }
    }

    /// <summary>
    /// Receives the pages of one request, once the first update is applied. Returns false if the stream is lost.
    /// </summary>
    public async Task<bool> FollowAsync(TimeSpan wait, int limit)
    {
        try
        {
            await Task.WhenAny(_opened.Task, _failed.Task).ConfigureAwait(false);
            if (_failed.Task.IsCompleted)
            {
                return false;
            }

            var sent = Node.Time.GetTimestamp();
            var pushed = new PageClock(Node.Time);
            var poll = Node.Watches.FollowWithCredit(new(_stream, wait, limit), page =>
            {
                pushed.Record();
                Receive(page, sent);
            });
            var call = Node.WaitAsync(poll, Node.PollTimeout(wait), pushed, CancellationToken.None);
            if (await Task.WhenAny(call, _failed.Task).ConfigureAwait(false) != call)
            {
                call.Abandon();
                return false;
            }

            var last = await call.ConfigureAwait(false);
            RecordStatus(last.Status);
            if (last.Status.Error != DoozerErrorCode.None)
            {
                return false;
            }

            Receive(last, sent);
            return await WaitForAcknowledgmentAsync(last.Changes).ConfigureAwait(false);
        }
        catch (Exception exception) when (RetryPolicy.IsTransient(exception, CancellationToken.None))
        {
            Node.RecordFailure(exception);
            return false;
        }
    }

    /// <summary>Returns the next page, or null if there is none or it must wait for an acknowledgment.</summary>
    public WatchStreamReply? TakePage()
    {
        lock (_lock)
        {
            if (!_pages.TryPeek(out var page) || FindAcknowledgment(page.Changes) is not null)
            {
                return null;
            }

            _hasServed = true;
            return _pages.Dequeue();
        }
    }

    private void Receive(WatchStreamReply page, long sent)
    {
        Node.RecordRoundTrip(sent);
        Node.RecordPage(page.Events);
        lock (_lock)
        {
            _pages.Enqueue(page);
        }

        _onPages(this);
    }

    /// <summary>
    /// Returns the outstanding acknowledgment of an update that a page already reflects, if any. The page can overtake the
    /// acknowledgment, which may reject watches. The caller holds the lock.
    /// </summary>
    private Task? FindAcknowledgment(long change) => _sent is { } sent && sent.Number <= change ? sent.Answered.Task : null;

    /// <returns>False if the acknowledgment is lost.</returns>
    private async ValueTask<bool> WaitForAcknowledgmentAsync(long change)
    {
        Task? answered;
        lock (_lock)
        {
            answered = FindAcknowledgment(change);
        }

        return answered is null || await Task.WhenAny(answered, _failed.Task).ConfigureAwait(false) == answered;
    }

    /// <summary>Records a node that cannot serve. A limit or a compacted history says nothing about its health.</summary>
    private void RecordStatus(ReadStatus status)
    {
        if (status.Error == DoozerErrorCode.Unavailable)
        {
            Node.RecordFailure();
        }
    }

    private void Send()
    {
        if (!_isSending)
        {
            _isSending = true;
            _ = BackgroundWork.StartAsync(SendAllAsync);
        }
    }

    private async Task SendAllAsync()
    {
        // Another sender may start as soon as the queue is empty, so failure is tracked locally and not through _isSending.
        var isLost = false;
        try
        {
            while (!isLost && Take() is { } change)
            {
                isLost = true;
                isLost = !await SendAsync(change).ConfigureAwait(false);
                if (!isLost)
                {
                    _opened.TrySetResult();
                }
            }
        }
        catch (Exception exception) when (RetryPolicy.IsTransient(exception, CancellationToken.None))
        {
            // The stream is abandoned, and its watches resume on a new one.
            Node.RecordFailure(exception);
        }
        finally
        {
            if (isLost)
            {
                _failed.TrySetResult();
            }
        }
    }

    /// <summary>
    /// Takes the next update. The previous one has been acknowledged, which releases the pages that reflect it.
    /// </summary>
    private WatchStreamChange? Take()
    {
        WatchStreamChange? change;
        lock (_lock)
        {
            change = _changes.Take();
            _sent?.Answered.SetResult();
            _sent = change is null ? null : (change.Number, new(TaskCreationOptions.RunContinuationsAsynchronously));
            _isSending = change is not null;
        }

        _onPages(this);
        return change;
    }

    /// <returns>Whether the stream is still usable.</returns>
    private async Task<bool> SendAsync(WatchStreamChange change)
    {
        var call = Node.Measure(Node.Watches.Change(change));
        var reply = await Node.WaitAsync(call, UpdateTimeout, pushed: null, CancellationToken.None).ConfigureAwait(false);
        RecordStatus(reply.Status);
        var refused = reply.Status.Error == DoozerErrorCode.LimitExceeded
            ? change.Added.Select(added => new RefusedGlob(added.Glob, reply.Status.Error, reply.Status.Detail ?? ""))
            : reply.Refused;
        foreach (var glob in refused)
        {
            _onRefused(this, change.Number, glob);
        }

        return reply.Status.Error == DoozerErrorCode.None;
    }
}
