using System.Collections.Concurrent;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Replication;

namespace Orleans.Doozer.Runtime.Watches;

/// <summary>
/// Pushes changes to the observers of a store's directories. Each observer has its own watch stream and at most one batch in
/// flight, so a slow one delays no other. The silo owns the subscriptions, so they outlive the grains' activations.
/// </summary>
internal sealed class ObserverSubscriptions(StoreHost host, StoreHostServices services) : IDisposable
{
    private const int Attempts = 3;
    private const int BatchEvents = 1000;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);
    private readonly ConcurrentDictionary<Guid, CancellationTokenSource> _running = [];

    public ReadStatus Subscribe(string directory, SubscribeRequest request, IDirectoryObserver observer)
    {
        if (host.Machine is not { } machine)
        {
            return HistoryRange.StatusOf(null, DoozerErrorCode.Unavailable, host.UnavailableReason);
        }

        Unsubscribe(request.Id);
        var stream = new WatchStream(host, services.Time, request.From);
        WatchedGlob glob = new(DoozerPath.Combine(directory, request.Pattern), request.From);
        if (stream.TryUpdateSubscriptions(new(request.Id, 1, [glob], [])) is [var refused])
        {
            return HistoryRange.StatusOf(machine, refused.Error, refused.Detail);
        }

        var stop = new CancellationTokenSource();
        if (!_running.TryAdd(request.Id, stop))
        {
            stream.Close();
            var detail = $"subscription {request.Id} was just opened for another directory; use a unique id";
            return HistoryRange.StatusOf(machine, DoozerErrorCode.Other, detail);
        }

        // The deliveries must not inherit the request context or the trace of the subscribing call.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => PushAsync(stream, request, observer, stop));
        }

        return HistoryRange.StatusOf(machine) with { Cluster = services.ClusterId };
    }

    public void Unsubscribe(Guid id)
    {
        if (_running.TryRemove(id, out var stop))
        {
            _ = stop.CancelAsync();
        }
    }

    public void Dispose()
    {
        foreach (var id in _running.Keys)
        {
            Unsubscribe(id);
        }
    }

    private async Task PushAsync(
        WatchStream stream, SubscribeRequest request, IDirectoryObserver observer, CancellationTokenSource stop)
    {
        Exception? reason = null;
        try
        {
            var poll = new WatchStreamRequest(request.Id, SubscribeRequest.Clamp(request.Heartbeat), BatchEvents);
            for (var isOpen = true; isOpen;)
            {
                var reply = await WatchStreams.FollowAsync(stream, poll, stop.Token).ConfigureAwait(false);
                var batch = new DirectoryChanges(request.Id, reply.Status, reply.Events, Revision.Max(reply.Next, request.From));
                services.Metrics.RecordWatchEvents(reply.Events.Length);
                isOpen = await TryDeliverAsync(observer, batch, stop.Token).ConfigureAwait(false)
                    && reply.Status.Error == DoozerErrorCode.None;
            }
        }
        catch (Exception exception)
        {
            reason = exception;
        }

        stream.Close();
        _running.TryRemove(KeyValuePair.Create(request.Id, stop));
        WatchLog.SubscriptionClosed(services.Logger, reason, host.Store, request.Id);
    }

    private async Task<bool> TryDeliverAsync(IDirectoryObserver observer, DirectoryChanges batch, CancellationToken stop)
    {
        for (var attempt = 1; attempt <= Attempts; attempt++)
        {
            stop.ThrowIfCancellationRequested();
            try
            {
                // The call is awaited even after an unsubscribe, so that every batch in flight counts toward MaxWatchers.
                await observer.OnChanges(batch).ConfigureAwait(false);
                return true;
            }
            catch (Exception exception)
            {
                WatchLog.ObserverFailed(services.Logger, exception, host.Store, batch.Subscription, attempt);
            }

            await Task.Delay(RetryInterval, services.Time, stop).ConfigureAwait(false);
        }

        return false;
    }
}
