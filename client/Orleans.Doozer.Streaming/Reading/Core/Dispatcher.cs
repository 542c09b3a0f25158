namespace Orleans.Doozer.Streaming;

/// <summary>
/// Gives each batch to the subscriptions of a lookup that is as recent as the batch's page. Those include every subscription that
/// preceded the publication, so the reader needs neither notifications nor a record as a producer. A batch is settled when each
/// of them has handled it, has given it up, or has ended.
/// </summary>
/// <param name="policy">The retries.</param>
/// <param name="cache">The contents of the batches.</param>
/// <param name="settle">Receives each settled batch. Its blocked lanes wait for <see cref="Unblock"/>.</param>
internal sealed class Dispatcher(RetryPolicy policy, BatchCache cache, Action<PendingBatch> settle)
{
    // The first lookup of a stream reads its subscriptions from a storage, which a burst of new streams must not flood.
    private const int MaxLookups = 256;

    private readonly Dictionary<StreamId, ActiveStream> _streams = new(StreamIdComparer.Instance);
    private readonly Dictionary<GrainId, CallWindow> _windows = [];
    private readonly HashSet<CallWindow> _fullWindows = [];
    private readonly Queue<ActiveStream> _dueLookups = [];
    private readonly Queue<Lane> _readyLanes = [];
    private readonly PriorityQueue<ActiveStream, TimeSpan> _pausedLookups = new();
    private readonly PriorityQueue<Lane, TimeSpan> _pausedLanes = new();
    private readonly Queue<FailedAttempt> _failedAttempts = [];
    private int _lookups;
    private long _callNumber;
    private long _turn;

    /// <summary>Gets the estimated memory of the streams that have unfinished batches.</summary>
    public long StreamBytes { get; private set; }

    /// <summary>Gets or sets whether the reader has room for batches that wait for an implicit subscriber's class.</summary>
    public bool CanWait { get; set; } = true;

    public IEnumerable<Lane> Lanes => _streams.Values.SelectMany(static stream => stream.Lanes.Values);

    public void Add(PendingBatch batch, Revision pageRevision)
    {
        if (!_streams.TryGetValue(batch.Stream, out var stream))
        {
            stream = new(batch.Stream);
            _streams.Add(stream.Id, stream);
            StreamBytes += stream.Bytes;
        }

        stream.Revision = pageRevision;
        stream.Unaddressed.Enqueue(batch);

        // The lookup keeps the batch open, as a lane does.
        batch.OpenLanes++;
        RequestLookup(stream);
    }

    /// <summary>Ends the pauses that are over.</summary>
    public void Sweep(TimeSpan now)
    {
        while (_pausedLookups.TryPeek(out _, out var retryAt) && retryAt <= now)
        {
            _dueLookups.Enqueue(_pausedLookups.Dequeue());
        }

        while (_pausedLanes.TryPeek(out _, out var retryAt) && retryAt <= now)
        {
            var lane = _pausedLanes.Dequeue();
            lane.State = LaneState.Checking;
            RequestLookup(_streams[lane.Stream]);
        }

        foreach (var window in _fullWindows)
        {
            Wake(window, now);
        }

        _fullWindows.RemoveWhere(static window => !window.HasWaitingLanes);
    }

    public Work? TakeDue(TimeSpan now)
    {
        while (cache.CallBytes < BatchCache.MaxCallBytes && _readyLanes.TryDequeue(out var lane))
        {
            if (Step(lane, now) is { } call)
            {
                return call;
            }
        }

        if (_lookups < MaxLookups && _dueLookups.TryDequeue(out var stream))
        {
            _lookups++;
            return new Lookup(stream.Id, stream.Unaddressed.Count, stream.Revision);
        }

        return _failedAttempts.TryDequeue(out var attempt) ? attempt : null;
    }

    /// <summary>
    /// Gives a lookup's batches to the implicit subscriptions, which are known without a request. The batches stay open until
    /// <see cref="OnFound"/> adds the explicit ones.
    /// </summary>
    public void OnFoundImplicit(Lookup lookup, IReadOnlyList<Subscription> subscriptions)
    {
        // The outage of a storage can fail the handlers too, which must not use up their attempts meanwhile.
        var stream = _streams[lookup.Stream];
        if (stream.FailedLookups > 0)
        {
            return;
        }

        UpdateLanes(stream, subscriptions, static lane => lane.Subscription.IsImplicit);
        foreach (var batch in stream.Unaddressed.Take(lookup.Batches).Skip(stream.AddressedImplicitly))
        {
            Address(batch, stream, isImplicit: true);
        }

        stream.AddressedImplicitly = lookup.Batches;
    }

    public void OnFound(Lookup lookup, IReadOnlyList<Subscription> subscriptions)
    {
        _lookups--;
        var stream = _streams[lookup.Stream];
        stream.IsLookingUp = false;
        stream.FailedLookups = 0;
        UpdateLanes(stream, subscriptions, static _ => true);
        for (var count = 0; count < lookup.Batches; count++)
        {
            var batch = stream.Unaddressed.Dequeue();
            Address(batch, stream, isImplicit: false);
            if (count >= stream.AddressedImplicitly)
            {
                Address(batch, stream, isImplicit: true);
            }

            Close(batch);
        }

        stream.AddressedImplicitly = 0;
        if (stream.Unaddressed.Count > 0)
        {
            RequestLookup(stream);
        }

        ForgetIfIdle(stream);
    }

    // The batches wait however long this takes, because moving them to 'failed' would free nothing and lose their order.
    public void OnLookupFailed(Lookup lookup, TimeSpan now)
    {
        _lookups--;
        var stream = _streams[lookup.Stream];
        _pausedLookups.Enqueue(stream, now + policy.Backoff(stream.FailedLookups));
        stream.FailedLookups++;

        // The store may have been replaced by one that lacks this revision.
        stream.Revision = null;
    }

    public void OnAnswered(Call call, Answer answer, TimeSpan now)
    {
        var lane = call.Lane;
        var batch = lane.First!;
        cache.OnAnswered(call);
        lane.Window!.OnAnswered(lane, answer, now);
        Wake(lane.Window, now);
        switch (answer.Kind)
        {
            case AnswerKind.Handled:
                lane.OnHandled(call, answer);
                PassHandled(lane, 1 + answer.Followers);
                break;
            case AnswerKind.Missing:
                // An operator who has discarded this batch may have discarded those behind it too.
                cache.ReleaseAll();
                batch.IsMissing = true;
                Pass(lane);
                break;
            default:
                RetryOrGiveUp(lane, answer, now);
                break;
        }
    }

    /// <summary>Lets the subscribers that gave a batch up continue with later events.</summary>
    public void Unblock(PendingBatch batch)
    {
        foreach (var lane in batch.BlockedLanes)
        {
            MakeReady(lane);
        }
    }

    private void RequestLookup(ActiveStream stream)
    {
        if (!stream.IsLookingUp)
        {
            stream.IsLookingUp = true;
            _dueLookups.Enqueue(stream);
        }
    }

    private void UpdateLanes(ActiveStream stream, IReadOnlyList<Subscription> subscriptions, Func<Lane, bool> isCovered)
    {
        foreach (var lane in stream.Lanes.Values.Where(isCovered))
        {
            lane.HasEnded = true;
            if (lane.State == LaneState.Checking)
            {
                MakeReady(lane);
            }
        }

        foreach (var subscription in subscriptions)
        {
            if (!stream.Lanes.TryGetValue(subscription.Key, out var lane))
            {
                lane = new(stream.Id, subscription, policy);
                stream.Lanes.Add(subscription.Key, lane);
                MakeReady(lane);
            }

            lane.Subscription = subscription;
            lane.HasEnded = false;
        }
    }

    private void Address(PendingBatch batch, ActiveStream stream, bool isImplicit)
    {
        foreach (var lane in stream.Lanes.Values)
        {
            if (!lane.HasEnded && lane.Subscription.IsImplicit == isImplicit)
            {
                _callNumber++;
                lane.Add(batch, _callNumber);
            }
        }
    }

    private Call? Step(Lane lane, TimeSpan now)
    {
        if (lane.First is not { } batch)
        {
            var stream = _streams[lane.Stream];
            stream.Lanes.Remove(lane.Subscription.Key);
            LeaveWindow(lane);
            ForgetIfIdle(stream);
            return null;
        }

        if (lane.HasEnded || batch.IsMissing)
        {
            Pass(lane);
            return null;
        }

        if (lane.Subscription.Obstacle is { } obstacle)
        {
            RetryOrGiveUp(lane, obstacle, now);
            return null;
        }

        if (lane.Turn is null)
        {
            _turn++;
            lane.Turn = _turn;
            lane.DueSince = now;
        }

        lane.Window ??= JoinWindow(lane.Subscription.Subscriber);
        if (!lane.Window.TryEnter(lane, now))
        {
            lane.State = LaneState.Waiting;
            _fullWindows.Add(lane.Window);
            return null;
        }

        lane.State = LaneState.Calling;
        lane.OnCalled(now);
        var followers = lane.ChooseFollowers();
        lane.HasOfferedFollowers |= followers.Count > 0;
        var call = new Call(lane, lane.Subscription, batch.Path, batch.Content, lane.CallNumber)
        {
            Revision = batch.Revision,
            Followers = followers,
            HasOfferedFollowers = lane.HasOfferedFollowers,
        };
        cache.OnCalled(call);
        return call;
    }

    private CallWindow JoinWindow(GrainId subscriber)
    {
        if (!_windows.TryGetValue(subscriber, out var window))
        {
            window = new(subscriber, policy);
            _windows.Add(subscriber, window);
        }

        window.Lanes++;
        return window;
    }

    private void LeaveWindow(Lane lane)
    {
        if (lane.Window is not { } window)
        {
            return;
        }

        window.Lanes--;
        if (window.Lanes == 0)
        {
            _windows.Remove(window.Subscriber);
        }
    }

    private void Wake(CallWindow window, TimeSpan now)
    {
        for (var room = window.Room; window.TryWake(hasRoom: room > 0, now, out var lane); room--)
        {
            MakeReady(lane);
        }
    }

    private void RetryOrGiveUp(Lane lane, Answer answer, TimeSpan now)
    {
        // A retry reads the file again, so it waits for the store instead of failing, and ends if the file was deleted.
        var batch = lane.First!;
        cache.Release(batch);
        var verdict = lane.Judge(answer, now, CanWait);
        if (answer.Kind == AnswerKind.Failed && verdict != Verdict.Retry)
        {
            _failedAttempts.Enqueue(new(lane.Stream, lane.Subscription, answer));
        }

        if (verdict != Verdict.GiveUp)
        {
            lane.State = LaneState.Pausing;
            _pausedLanes.Enqueue(lane, lane.RetryAt);
            return;
        }

        lane.State = LaneState.Blocked;
        batch.OnGivenUp(lane, answer);
        Close(lane.TakeFirst());
    }

    private void PassHandled(Lane lane, int batches)
    {
        for (var count = 0; count < batches; count++)
        {
            var batch = lane.TakeFirst();
            batch.OnHandled(lane);
            Close(batch);
        }

        MakeReady(lane);
    }

    private void Pass(Lane lane)
    {
        Close(lane.TakeFirst());
        MakeReady(lane);
    }

    private void Close(PendingBatch batch)
    {
        batch.OpenLanes--;
        if (batch.OpenLanes == 0)
        {
            cache.Release(batch);
            settle(batch);
        }
    }

    private void MakeReady(Lane lane)
    {
        lane.State = LaneState.Ready;
        _readyLanes.Enqueue(lane);
    }

    private void ForgetIfIdle(ActiveStream stream)
    {
        if (stream.IsIdle)
        {
            _streams.Remove(stream.Id);
            StreamBytes -= stream.Bytes;
        }
    }
}
