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
    private readonly PendingWatchUpdates _changes;
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Func<Task<StreamPage>>? _readPushed;
    private bool _isSending;
    private (long Number, TaskCompletionSource Answered)? _sent;

    public WatchConnection(WatchNode node, Action<WatchConnection, long, RefusedGlob> onRefused)
    {
        (Node, _onRefused) = (node, onRefused);
        _changes = new(_stream);
    }

    /// <summary>Gets the node that serves the stream.</summary>
    public WatchNode Node { get; }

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

    /// <summary>Reads the next page once the first update is applied. Returns null if the stream is lost.</summary>
    public async Task<WatchStreamReply?> FollowAsync(TimeSpan wait, TimeSpan timeout, int limit)
    {
        try
        {
            await Task.WhenAny(_opened.Task, _failed.Task).ConfigureAwait(false);
            if (_failed.Task.IsCompleted)
            {
                return null;
            }

            var poll = _readPushed?.Invoke() ?? Node.Measure(Node.Watches.FollowWithCredit(new(_stream, wait, limit)));
            var call = Node.WaitAsync(poll, timeout, CancellationToken.None);
            if (await Task.WhenAny(call, _failed.Task).ConfigureAwait(false) != call)
            {
                call.Abandon();
                return null;
            }

            var page = await call.ConfigureAwait(false);
            _readPushed = page.ReadPushed;
            var reply = page.Reply;
            Node.RecordPage(reply.Events);
            RecordStatus(reply.Status);
            var isUsable = reply.Status.Error == DoozerErrorCode.None
                && await WaitForAcknowledgmentAsync(reply.Changes).ConfigureAwait(false);
            return isUsable ? reply : null;
        }
        catch (Exception exception) when (RetryPolicy.IsTransient(exception, CancellationToken.None))
        {
            Node.RecordFailure(exception);
            return null;
        }
    }

    /// <summary>
    /// Waits for the acknowledgment of an update that a reply already reflects. The reply can overtake the acknowledgment, which
    /// may reject watches.
    /// </summary>
    /// <returns>False if the acknowledgment is lost.</returns>
    private async ValueTask<bool> WaitForAcknowledgmentAsync(long change)
    {
        Task answered;
        lock (_lock)
        {
            answered = _sent is { } sent && sent.Number <= change ? sent.Answered.Task : Task.CompletedTask;
        }

        return answered.IsCompleted || await Task.WhenAny(answered, _failed.Task).ConfigureAwait(false) == answered;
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
            _ = EmptyContext.StartAsync(SendAllAsync);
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

    private WatchStreamChange? Take()
    {
        lock (_lock)
        {
            // The next update is taken only after the previous one was acknowledged.
            var change = _changes.Take();
            _sent?.Answered.SetResult();
            _sent = change is null ? null : (change.Number, new(TaskCreationOptions.RunContinuationsAsynchronously));
            _isSending = change is not null;
            return change;
        }
    }

    /// <returns>Whether the stream is still usable.</returns>
    private async Task<bool> SendAsync(WatchStreamChange change)
    {
        var reply = await Node.WaitAsync(Node.Measure(Node.Watches.Change(change)), UpdateTimeout, CancellationToken.None)
            .ConfigureAwait(false);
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
