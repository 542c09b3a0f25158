namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Faults of a reader that the simulation's checks must find.</summary>
public enum StreamBug
{
    None,
    DeletionAfterFirstSubscriber,
    FailureCountsAsHandled,
    LookupIsCached,
    LookupIsOlderThanItsPage,
    ImplicitSubscriptionsCompleteTheLookup,
    AllFollowersCountAsHandled,
    AbsentClassIsOmitted,
    MoveReportedBeforeItIsDurable,
    MoveKeepsNoCopy,
}

/// <summary>
/// The reader's requests and calls, around the product's <see cref="QueueState"/>. Each request takes effect in one step and is
/// answered in another, and the simulation runs those steps in any order.
/// </summary>
internal sealed class ModelReader(StreamWorld world)
{
    private readonly QueueState _state = new(StreamWorld.Policy, Batches.Decoder);
    private readonly Dictionary<StreamId, List<Subscription>> _cachedLookups = [];
    private readonly List<Action> _steps = [];
    private readonly Dictionary<long, Answer> _unreported = [];
    private WatchedFiles? _watched;
    private Revision _watchedThrough;
    private bool _isReading;

    public QueueState State => _state;

    /// <summary>Gets the batches that this reader has recorded as blocking their streams.</summary>
    public HashSet<PendingBatch> Records { get; } = [];

    /// <summary>Completes one pending step, or sweeps and reads.</summary>
    public void Step()
    {
        var choice = world.Random.Next(_steps.Count + 1);
        if (choice == _steps.Count)
        {
            _state.Sweep(world.Now);
            Read();
        }
        else
        {
            var step = _steps[choice];
            _steps.RemoveAt(choice);
            step();
        }

        while (_state.TakeDue(world.Now) is { } work)
        {
            _steps.Add(() => Perform(work));
        }
    }

    public void Stop() => _state.Stop().ForEach(Perform);

    private void Read()
    {
        if (_isReading || _state.IsFull)
        {
            return;
        }

        if (TryWatch())
        {
            return;
        }

        _watched = null;
        _isReading = true;
        var page = world.Store.Read(_state.BeginRead(world.Now), world.Random.Next(1, 20));
        _steps.Add(() =>
        {
            _isReading = false;
            if (IsLost())
            {
                _state.OnReadFailed();
            }
            else
            {
                _watched = page.HasMore ? null : new();
                _watchedThrough = page.Revision;
                _state.OnPage(page, world.Now);
            }
        });
    }

    /// <summary>Receives some of the next changes. Returns false if the reader polls, or must read.</summary>
    private bool TryWatch()
    {
        if (_watched is null || world.Now >= _state.RescanAt || world.Random.Next(8) == 0)
        {
            return false;
        }

        if (_watchedThrough.Value < world.Store.OldestRevision)
        {
            return false;
        }

        var changes = world.Store.Watch(_watchedThrough).Take(world.Random.Next(1, 20));
        foreach (var change in changes.TakeWhile(_ => !_watched.NeedsRead))
        {
            _watched.Add(change);
            _watchedThrough = change.Revision;
        }

        _state.OnAppended(_watched.Revision);
        if (_watched.TakePage() is not { } page)
        {
            return false;
        }

        _state.OnPage(page with { Revision = _watchedThrough }, world.Now);
        return true;
    }

    private void Perform(Work work)
    {
        switch (work)
        {
            case Lookup lookup when IsLost():
                _state.OnLookupFailed(lookup, world.Now);
                break;
            case Lookup lookup:
                var subscriptions = Find(lookup);
                _steps.Add(() => Report(lookup, subscriptions));
                break;
            case Call call when call.Stream == Batches.Stream(0) && world.Faults.Happens(world.Faults.Hangs):
                _steps.Add(() => Perform(call));
                break;
            case Call call:
                var answer = Deliver(call);
                _steps.Add(() => _state.OnAnswered(call, answer, world.Now));
                break;
            case Blockage blockage:
                Record(blockage);
                break;
            case Removal removal when IsLost():
                _state.OnRemovalFailed(removal);
                break;
            case Move move when world.Bug == StreamBug.MoveReportedBeforeItIsDurable:
                _state.OnRemoved(move, null);
                _steps.Add(() => Apply(move));
                break;
            case Removal removal:
                var revision = Apply(removal);
                _steps.Add(IsLost() ? () => _state.OnRemovalFailed(removal) : () => _state.OnRemoved(removal, revision));
                break;
        }
    }

    private void Record(Blockage blockage)
    {
        var hasSucceeded = !IsLost();
        if (hasSucceeded && blockage.Failures.Count > 0)
        {
            Records.Add(blockage.Batch);
        }
        else if (hasSucceeded)
        {
            Records.Remove(blockage.Batch);
        }

        _steps.Add(() => _state.OnWritten(blockage, hasSucceeded));
    }

    // The read of the explicit subscriptions can still fail after the implicit ones have their batches.
    private void Report(Lookup lookup, List<Subscription> subscriptions)
    {
        var early = subscriptions.FindAll(each => each.IsImplicit);
        if (early.Count == 0 || world.Random.Next(4) == 0)
        {
            _state.OnFound(lookup, subscriptions);
            return;
        }

        _state.OnFoundImplicit(lookup, early);
        if (IsLost())
        {
            _steps.Add(() => _state.OnLookupFailed(lookup, world.Now));
            return;
        }

        var all = world.Bug == StreamBug.ImplicitSubscriptionsCompleteTheLookup ? early : subscriptions;
        _steps.Add(() => _state.OnFound(lookup, all));
    }

    private List<Subscription> Find(Lookup lookup)
    {
        var stream = lookup.Stream;
        var replica = world.Random.Next(2) == 0 ? lookup.Revision?.Value : null;
        replica ??= world.Store.Revision;
        if (world.Bug == StreamBug.LookupIsOlderThanItsPage)
        {
            replica -= 10;
        }

        if (world.Bug != StreamBug.LookupIsCached || !_cachedLookups.TryGetValue(stream, out var found))
        {
            found =
            [
                .. world.Subscribers.Where(each => each.Stream == stream && !each.HasLeft)
                    .Where(each => each.IsImplicit || each.Since.Value <= replica)
                    .Where(each => !each.IsAbsent || world.Bug != StreamBug.AbsentClassIsOmitted)
                    .Select(each => each.Subscription),
            ];
            _cachedLookups[stream] = found;
        }

        return found;
    }

    private Answer Deliver(Call call)
    {
        if (call.Content is null && IsLost())
        {
            return Answer.Postponed;
        }

        if (call.Content is null && !world.Store.Files.ContainsKey(call.Path))
        {
            return Answer.Missing;
        }

        var subscriber = world.Subscribers.Single(each => each.Subscription.Key == call.Subscription.Key);
        if (_unreported.Remove(call.Number, out var answer))
        {
            return answer;
        }

        answer = subscriber.Receive(StreamWorld.NumberOf(call.Path));
        if (answer.Kind == AnswerKind.Handled)
        {
            answer = answer with { Followers = DeliverFollowers(call, subscriber) };
        }

        if (world.Bug == StreamBug.DeletionAfterFirstSubscriber && answer.Kind == AnswerKind.Handled)
        {
            world.Commit(new Deletion([call.Path]).Transaction);
        }

        return world.Bug == StreamBug.FailureCountsAsHandled ? Answer.Handled : answer;
    }

    private int DeliverFollowers(Call call, ModelSubscriber subscriber)
    {
        var handled = 0;
        foreach (var follower in call.Followers.Take(world.Random.Next(call.Followers.Count + 1)))
        {
            var answer = subscriber.Receive(StreamWorld.NumberOf(follower.Batch.Path));

            // The reader may learn the count while this follower is still running.
            if (answer.Kind != AnswerKind.Handled || world.Random.Next(10) == 0)
            {
                _unreported[follower.Number] = answer;
                break;
            }

            handled++;
        }

        return world.Bug == StreamBug.AllFollowersCountAsHandled ? call.Followers.Count : handled;
    }

    private Revision? Apply(Removal removal)
    {
        if (removal is not Move move)
        {
            return world.Commit(((Deletion)removal).Transaction);
        }

        if (!world.Store.Files.TryGetValue(move.Path, out var file))
        {
            return null;
        }

        world.CheckMove(move);
        var transaction = FailedFiles.CreateMove(Batches.Files, file, record: null);
        return world.Commit(world.Bug == StreamBug.MoveKeepsNoCopy ? new Deletion(move.Paths).Transaction : transaction);
    }

    private bool IsLost() => world.Faults.Happens(world.Faults.LostCalls);
}
