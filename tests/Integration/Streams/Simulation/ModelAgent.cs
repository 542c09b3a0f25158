using Orleans.Streams;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// Orleans' pulling agent and the reader's calls, around the product's <see cref="QueueState"/>. Each wait of the real ones is a
/// pending step, and the simulation runs those in any order.
/// </summary>
internal sealed class ModelAgent(StreamWorld world)
{
    private readonly QueueState _state = new(Batches.Files, StreamWorld.MaxAttempts, Batches.Serializer);
    private readonly Dictionary<StreamId, List<Consumer>> _streams = [];
    private readonly List<Action> _steps = [];
    private int _registrations;
    private Func<DoozerPage?>? _read;

    public long HeldBytes => _state.HeldBytes;

    /// <summary>Gets whether a call or a delivery is pending, besides a read.</summary>
    public bool IsBusy => _steps.Count > 0;

    /// <summary>Completes one pending wait, or continues the read loop.</summary>
    public void Step()
    {
        var choice = world.Random.Next(_steps.Count + 1);
        if (choice == _steps.Count)
        {
            Pump();
            return;
        }

        var step = _steps[choice];
        _steps.RemoveAt(choice);
        step();
    }

    /// <summary>Handles the notification of a new subscriber, which has no cursor until its handshake ends.</summary>
    public void AddSubscriber(ModelSubscriber subscriber, bool isLate)
    {
        if (!_streams.TryGetValue(subscriber.Stream, out var consumers))
        {
            return;
        }

        var consumer = new Consumer(subscriber);
        consumers.Add(consumer);
        if (isLate)
        {
            _steps.Add(Handshake);
        }
        else
        {
            Attach(consumer, null);
        }

        void Handshake()
        {
            if (world.Faults.Happens(0.97))
            {
                _steps.Add(Handshake);
                return;
            }

            Attach(consumer, consumer.PendingStart);
        }
    }

    /// <summary>Forgets the streams without work, as the agent does after their inactivity.</summary>
    public void ForgetIdleStreams()
    {
        if (_read is not null || _registrations > 0)
        {
            return;
        }

        foreach (var (stream, consumers) in _streams.Where(each => each.Value.TrueForAll(consumer => consumer.IsIdle)).ToList())
        {
            consumers.ForEach(consumer => consumer.Cursor!.Dispose());
            _streams.Remove(stream);
        }
    }

    /// <summary>Stops gracefully. A last page is cached but not registered, and every delivery in flight fails.</summary>
    public void Stop()
    {
        if (_read?.Invoke() is { } page)
        {
            _state.OnPage(page, world.Now);
        }

        foreach (var consumer in _streams.Values.SelectMany(consumers => consumers))
        {
            if (consumer.Delivering is { } number)
            {
                Fail(consumer, number);
            }

            consumer.Cursor?.Dispose();
            consumer.Pin?.Dispose();
        }

        _state.Stop().ForEach(removal => world.Store.Apply(removal.Transaction.Then));
    }

    private static void Fail(Consumer consumer, long number)
    {
        consumer.Subscriber.Failures[number] = consumer.Subscriber.Failures.GetValueOrDefault(number) + 1;
        consumer.Cursor!.RecordDeliveryFailure();
    }

    private void Pump()
    {
        if (_read is not null)
        {
            FinishRead();
            return;
        }

        // The agent reads nothing while a stream registers.
        if (_registrations > 0)
        {
            return;
        }

        _state.Sweep(world.Now).ForEach(removal => _steps.Add(() => Remove(removal)));
        if (!_state.IsFull)
        {
            var request = _state.BeginRead(world.Now);
            var page = world.Faults.Happens(world.Faults.LostCalls) ? null : world.Store.Read(request, world.Random.Next(1, 20));
            _read = () => page;
        }
    }

    private void FinishRead()
    {
        var page = _read!();
        _read = null;
        if (page is null)
        {
            _state.OnReadFailed();
            return;
        }

        foreach (var batches in _state.OnPage(page, world.Now).GroupBy(batch => batch.StreamId))
        {
            if (_streams.TryGetValue(batches.Key, out var consumers))
            {
                consumers.ForEach(consumer => Wake(consumer, batches));
            }
            else
            {
                Register(batches.Key, batches.First().SequenceToken);
            }
        }
    }

    private void Wake(Consumer consumer, IEnumerable<IBatchContainer> batches)
    {
        if (consumer.Cursor is null)
        {
            consumer.PendingStart ??= batches.First().SequenceToken;
            consumer.Subscriber.Unprotected.AddRange(batches.Select(world.NumberOf));
        }
        else if (consumer.IsIdle)
        {
            DeliverNext(consumer);
        }
    }

    // One cursor pins the first batch until all subscribers have their own.
    private void Register(StreamId stream, StreamSequenceToken first)
    {
        var pin = _state.OpenCursor(stream, first);
        var consumers = world.Subscribers.Where(each => each.Stream == stream).Select(each => new Consumer(each) { Pin = pin })
            .ToList();
        _streams.Add(stream, consumers);
        _registrations++;
        var known = consumers.ToList();
        _steps.Add(() =>
        {
            known.ForEach(consumer => Attach(consumer, first));
            pin.Dispose();
            _registrations--;
        });
    }

    private void Attach(Consumer consumer, StreamSequenceToken? start)
    {
        consumer.Cursor = _state.OpenCursor(consumer.Subscriber.Stream, start);
        DeliverNext(consumer);
    }

    private void DeliverNext(Consumer consumer)
    {
        consumer.Delivering = null;
        if (consumer.Cursor!.MoveNextWithResult().Kind == QueueCacheCursorMoveResultKind.Success)
        {
            var number = world.NumberOf(consumer.Cursor.GetCurrent(out _)!);
            consumer.Delivering = number;
            _steps.Add(() => FinishDelivery(consumer, number));
        }
    }

    private void FinishDelivery(Consumer consumer, long number)
    {
        if (consumer.Subscriber.Stream == Batches.Stream(0) && world.Faults.Happens(world.Faults.Hangs))
        {
            _steps.Add(() => FinishDelivery(consumer, number));
            return;
        }

        if (world.Faults.Happens(world.Faults.FailedDeliveries))
        {
            Fail(consumer, number);
        }
        else
        {
            consumer.Subscriber.Received.Add(number);
        }

        DeliverNext(consumer);
    }

    private void Remove(Removal removal)
    {
        if (world.Faults.Happens(world.Faults.LostCalls))
        {
            _state.OnRemovalFailed(removal);
            return;
        }

        var revision = world.Store.Apply(removal.Transaction.Then);
        if (world.Faults.Happens(world.Faults.LostCalls))
        {
            _steps.Add(() => _state.OnRemovalFailed(removal));
        }
        else
        {
            _steps.Add(() => _state.OnRemoved(removal, revision));
        }
    }

    private sealed class Consumer(ModelSubscriber subscriber)
    {
        public ModelSubscriber Subscriber => subscriber;

        public IQueueCacheCursor? Pin { get; init; }

        public IQueueCacheCursor? Cursor { get; set; }

        public StreamSequenceToken? PendingStart { get; set; }

        public long? Delivering { get; set; }

        public bool IsIdle => Cursor is not null && Delivering is null;
    }
}
