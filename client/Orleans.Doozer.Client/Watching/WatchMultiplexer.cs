using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Multiplexes all watches of a client over one stream on one node, so that any number of idle watches need only one long poll.
/// The node may drop the stream at any time. The client tracks each watch's position, so a new stream on any node can resume
/// from it. The multiplexer runs only while there are watches.
/// </summary>
internal sealed class WatchMultiplexer(DoozerClientOptions options, RetryPolicy retryPolicy, NodePicker nodes, string? cluster)
{
    // A watch that starts further back first catches up separately, so that the shared stream does not replay that history.
    private const int MaxAttachLag = 1000;
    private readonly Lock _lock = new();
    private readonly WatchGroups _groups = new();
    private readonly List<Subscription> _notified = [];
    private WatchConnection? _connection;
    private bool _isRunning;

    /// <summary>Gets the id of the cluster that the watches' revisions refer to, or null if it is not known yet.</summary>
    public string? Cluster => cluster;

    /// <summary>Adds a watch, or returns null if it starts so far back that it must read the history first.</summary>
    public Subscription? TryAttach(Glob glob, Revision from, int progressInterval = 0)
    {
        lock (_lock)
        {
            if (_connection is not null && from.Value + MaxAttachLag < _groups.DeliveredUpTo.Value)
            {
                return null;
            }

            var subscription = new Subscription(glob, from, options.PageSize, progressInterval);
            _groups.Add(subscription, _connection);
            if (!_isRunning)
            {
                _isRunning = true;
                _ = BackgroundWork.StartAsync(RunAsync);
            }

            return subscription;
        }
    }

    /// <summary>Removes a watch.</summary>
    public void Detach(Subscription subscription)
    {
        lock (_lock)
        {
            _groups.Remove(subscription, _connection);
        }
    }

    private async Task RunAsync()
    {
        try
        {
            string? failed = null;
            for (var failures = 0; ShouldContinue();)
            {
                var node = await nodes.PickAsync(failed, failures, [], cluster, CancellationToken.None)
                    .ConfigureAwait(false);
                failures = node is not null && await FollowAsync(node).ConfigureAwait(false) ? 0 : failures + 1;
                failed = node?.Id;
                if (failures > 0)
                {
                    await retryPolicy.BackOffAsync(failures - 1, CancellationToken.None).ConfigureAwait(false);
                }
            }
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            lock (_lock)
            {
                _isRunning = false;
                _connection = null;
                _groups.CloseAll(exception switch
                {
                    DoozerException refusal => new(null, refusal.Code, refusal.Message),
                    // Each watch detects the disposal with its next request.
                    ObjectDisposedException => new(null, DoozerErrorCode.Unavailable, null),
                    _ => new(null, DoozerErrorCode.Other, $"the watch failed: {exception.Message}"),
                });
            }
        }
    }

    /// <summary>Returns whether any watch remains, and marks the loop as stopped if none does.</summary>
    private bool ShouldContinue()
    {
        lock (_lock)
        {
            _isRunning = _groups.Count > 0;
            return _isRunning;
        }
    }

    /// <summary>Reads a stream from a node until the stream is lost or no watch remains.</summary>
    /// <returns>Whether at least one reply arrived.</returns>
    private async Task<bool> FollowAsync(WatchNode node)
    {
        var connection = new WatchConnection(node, DispatchPages, OnRefused);
        lock (_lock)
        {
            _connection = connection;
            _groups.AddAllTo(connection);
        }

        while (await connection.FollowAsync(options.WatchWait, options.PageSize).ConfigureAwait(false))
        {
            lock (_lock)
            {
                if (_groups.Count == 0)
                {
                    break;
                }
            }
        }

        lock (_lock)
        {
            _connection = null;
            _groups.Disconnect();
        }

        return connection.HasServed;
    }

    /// <summary>Passes a stream's pages to the watches' buffers. Their readers continue on the thread pool.</summary>
    private void DispatchPages(WatchConnection connection)
    {
        lock (_lock)
        {
            while (_connection == connection && connection.TakePage() is { } page)
            {
                Dispatch(page, connection);
            }
        }
    }

    private void Dispatch(WatchStreamReply reply, WatchConnection connection)
    {
        foreach (var change in reply.Events)
        {
            foreach (var subscription in _groups.Find(change.Path))
            {
                // Until the node has applied the update that added a watch, the watch could receive events out of order.
                if (subscription.UpdateNumber > reply.Changes || change.Revision < subscription.Next || subscription.IsClosed)
                {
                    continue;
                }

                if (!subscription.HasNewEvents)
                {
                    subscription.HasNewEvents = true;
                    _notified.Add(subscription);
                }

                if (!subscription.TryEnqueue(change))
                {
                    subscription.Next = change.Revision;
                    subscription.Close();
                }
            }
        }

        foreach (var subscription in _notified)
        {
            subscription.HasNewEvents = false;
            subscription.Source = connection.Node;
            if (subscription.IsClosed)
            {
                _groups.Remove(subscription, connection);
            }
            else
            {
                subscription.Next = Revision.Max(subscription.Next, reply.Next);
                subscription.Publish(reply.CompleteThrough);
            }
        }

        _notified.Clear();
        _groups.Advance(reply);
        _groups.PublishProgress(reply.CompleteThrough);
    }

    private void OnRefused(WatchConnection connection, long change, RefusedGlob refused)
    {
        lock (_lock)
        {
            if (_connection == connection)
            {
                _groups.Refuse(refused.Glob, change, new(connection.Node.Id, refused.Error, refused.Detail), connection);
            }
        }
    }
}
