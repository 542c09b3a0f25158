using Microsoft.Extensions.DependencyInjection;

#pragma warning disable CA2007 // A reader's calls must continue on its agent's scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Performs the <see cref="Work"/> of one queue against the store and the subscribers. Each lookup and call has a result, even
/// without memory, because its stream would otherwise wait forever.
/// </summary>
internal sealed class QueueWorker(IServiceProvider services, StreamStore store, int queue, BatchDecoder decoder, ReaderLog log)
{
    private readonly SubscriptionFinder _finder = services.GetRequiredKeyedService<SubscriptionFinder>(store.Provider);
    private readonly SubscribedNamespaces _namespaces =
        new(OrleansInternals.FindRecordStorage(services, store.Provider), store);

    private readonly SubscriberCaller _caller = new(services, store.Provider);
    private readonly FollowerMonitor _monitor = new(services, store, log);
    private readonly SubscriberLocator _locator =
        new(services.GetRequiredService<IGrainFactory>(), services.GetRequiredService<IClusterMembershipService>(), store.Time);

    private readonly FailedFiles _failed = new(store.Client, store.Files, store.Keys, decoder);
    private readonly HandledList _handled = new(store.Client, store.Files, store.Keys);
    private readonly BacklogMeter _meter = services.GetRequiredService<BacklogMeter>();

    // A subscriber's process gets calls from many readers, whose numbers must not collide.
    private readonly long _firstDelivery = Random.Shared.NextInt64(1, long.MaxValue / 2);

    /// <summary>Returns the subscriptions of a stream, or null if they are unknown.</summary>
    public async Task<List<Subscription>?> TryFindAsync(
        Lookup lookup, Action<List<Subscription>> onImplicit, CancellationToken stopping)
    {
        try
        {
            var subscriptions = await _finder.FindAsync(lookup, _namespaces, onImplicit);
            log.Found(lookup.Stream, subscriptions);
            return subscriptions;
        }
        catch (Exception exception)
        {
            if (!stopping.IsCancellationRequested)
            {
                log.SubscriptionsFailed(lookup.Stream, exception);
            }

            return null;
        }
    }

    public async Task<Answer> CallAsync(Call call, CancellationToken stopping)
    {
        var batch = call.Content;
        if (batch is null)
        {
            (batch, var obstacle) = await LoadAsync(call.Path, stopping);
            if (batch is null)
            {
                return obstacle;
            }
        }

        if (await FindListedAnswerAsync(batch, call.Subscription.Subscriber, stopping) is { } listed)
        {
            return listed;
        }

        try
        {
            var answer = await DeliverAsync(call, batch);
            if (answer.Kind == AnswerKind.NoRoom)
            {
                log.NoRoom(call.Stream, answer);
            }

            return answer;
        }
        catch (Exception exception)
        {
            log.SubscriptionsFailed(call.Stream, exception);
            return Answer.Postponed;
        }
    }

    /// <summary>Returns the revision of a removal, or null if the file of a move has left its queue.</summary>
    public async Task<Revision?> RemoveAsync(Removal removal, CancellationToken cancellationToken)
    {
        using var scope = UnsampledScope.Start();
        if (removal is not Move move)
        {
            return (await store.Client.CommitAsync(((Deletion)removal).Transaction, null, cancellationToken)).Revision;
        }

        // The file may have moved in an earlier try, whose reply was lost.
        move = move with { Failures = await _locator.LocateAsync(move.Failures) };
        var revision = await _failed.MoveAsync(move, cancellationToken);
        var target = store.Files.FailedPathOf(move.Path);
        if (revision is not null || (await store.Client.StatAsync(target, default, cancellationToken)).Exists)
        {
            log.Moved(move);
        }

        return revision;
    }

    public async Task<bool> TryRecordAsync(Blockage blockage, CancellationToken stopping)
    {
        using var scope = UnsampledScope.Start();
        try
        {
            await _failed.RecordAsync(blockage with { Failures = await _locator.LocateAsync(blockage.Failures) }, stopping);
            return true;
        }
        catch (Exception exception)
        {
            if (!stopping.IsCancellationRequested)
            {
                log.RecordFailed(blockage, exception);
            }

            return false;
        }
    }

    public async Task ReportAsync(FailedAttempt attempt)
    {
        log.AttemptFailed(attempt);
        try
        {
            await _caller.NotifyAsync(attempt);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            log.NotificationFailed(attempt, exception);
        }
    }

    public void Report(Drop drop)
    {
        _meter.CountDrop(store.Provider, queue);
        log.Dropped(drop.Stream);
    }

    private Task<Answer> DeliverAsync(Call call, DoozerStreamBatch batch)
    {
        var copy = Copy(batch, call.Number, call.Revision);
        var subscriber = call.Subscription.Subscriber;
        if (!call.HasOfferedFollowers || !_caller.TakesFollowers(subscriber))
        {
            return _caller.DeliverAsync(call.Subscription, copy, log);
        }

        copy.Followers = [.. call.Followers.Select(each => Copy(each.Content, each.Number, each.Batch.Revision))];
        return _monitor.WaitAsync(_caller.DeliverAsync(call.Subscription, copy, log), subscriber, copy.Delivery);

        DoozerStreamBatch Copy(DoozerStreamBatch content, long number, Revision revision) =>
            content.CopyFor(store.Provider, _firstDelivery + number, revision, call.Subscription.IsImplicit);
    }

    private async ValueTask<Answer?> FindListedAnswerAsync(
        DoozerStreamBatch batch, GrainId subscriber, CancellationToken stopping)
    {
        if (!HandledList.MayExist(batch))
        {
            return null;
        }

        using var scope = UnsampledScope.Start();
        try
        {
            return await _handled.FindAnswerAsync(batch, subscriber, stopping);
        }
        catch (Exception exception)
        {
            return Postpone(exception, stopping);
        }
    }

    private Answer Postpone(Exception readFailure, CancellationToken stopping)
    {
        if (!stopping.IsCancellationRequested)
        {
            log.ReadFailed(readFailure);
        }

        return Answer.Postponed;
    }

    private async Task<(DoozerStreamBatch? Batch, Answer Obstacle)> LoadAsync(string path, CancellationToken stopping)
    {
        using var scope = UnsampledScope.Start();
        try
        {
            if (await store.Client.GetAsync(path, DoozerRead.Linearizable, stopping) is not { } file)
            {
                return (null, Answer.Missing);
            }

            // A key that a rotation has brought may still arrive, so an unreadable file gets all attempts.
            decoder.TryRead(file, out var batch, out var problem);
            return (batch, new(AnswerKind.Failed, problem ?? ""));
        }
        catch (Exception exception)
        {
            return (null, Postpone(exception, stopping));
        }
    }
}
