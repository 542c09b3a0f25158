using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer;
using Orleans.Doozer.Streaming;
using Orleans.Serialization;
using Orleans.Streams;

#pragma warning disable IDE0130 // The type is in the namespace of the methods that take it.

namespace Orleans.Runtime;

/// <summary>Collects the stream events that are committed together with a grain's state.</summary>
public sealed class StateCommit
{
    private const string PlainPublication =
        "Nothing was written or published, because the commit's callback called OnNextAsync, whose event would not be part of "
        + "the commit. Call commit.Publish instead.";

    private const int MaxDelayDays = 3650;
    private const int MaxNameLength = 200;

    // A callback is synchronous, and a task that it starts may publish after the commit.
    [ThreadStatic]
    private static StateCommit? _running;

    private readonly IServiceProvider _services;
    private readonly List<Batch> _batches = [];

    // A later event joins the last batch of its stream and time, unless a named one has followed that.
    private readonly Dictionary<BatchKey, Batch> _open = [];
    private readonly List<string> _names = [];

    private bool _isClosed;
    private bool _hasPlainPublication;

    private StateCommit(IServiceProvider services) => _services = services;

    /// <summary>Adds an event. The events of one stream form one batch, in the order of these calls.</summary>
    /// <param name="stream">A stream that this grain got from a Doozer provider in the store of the state.</param>
    /// <param name="item">The event, which is copied at once.</param>
    /// <exception cref="InvalidOperationException">The stream has another provider, or the callback has returned.</exception>
    public void Publish<T>(IAsyncStream<T> stream, T item) => Publish(stream, item, TimeSpan.Zero);

    /// <summary>
    /// Adds an event that enters its stream after a delay, by the store's clock, and never earlier. It cannot be canceled, so its
    /// handler checks whether it still applies. The events of one stream with the same delay form one batch.
    /// </summary>
    /// <param name="stream">A stream that this grain got from a Doozer provider in the store of the state.</param>
    /// <param name="item">The event, which is copied at once. Its class must exist until the event is delivered.</param>
    /// <param name="delay">The time from the start of the commit's write. Zero or less does not delay the event.</param>
    /// <exception cref="ArgumentOutOfRangeException">The delay is infinite, or exceeds 3,650 days.</exception>
    /// <exception cref="InvalidOperationException">The stream has another provider, or the callback has returned.</exception>
    public void Publish<T>(IAsyncStream<T> stream, T item, TimeSpan delay)
    {
        var time = After(delay);
        Add(name: null, stream, item, delay > TimeSpan.Zero ? time : default);
    }

    /// <summary>
    /// Adds an event that enters its stream at an instant, by the store's clock, and never earlier. It cannot be canceled. The
    /// events of one stream and instant keep the order of their commits, and of these calls.
    /// </summary>
    /// <param name="stream">A stream that this grain got from a Doozer provider in the store of the state.</param>
    /// <param name="item">The event, which is copied at once. Its class must exist until the event is delivered.</param>
    /// <param name="due">The instant. If it has passed, the event enters its stream as soon as possible.</param>
    /// <exception cref="ArgumentOutOfRangeException">The instant is more than 3,650 days away.</exception>
    /// <exception cref="InvalidOperationException">The stream has another provider, or the callback has returned.</exception>
    public void Publish<T>(IAsyncStream<T> stream, T item, DateTimeOffset due) => Add(name: null, stream, item, At(due));

    /// <summary>
    /// Schedules an event as a named timeout of the state. It replaces the state's earlier timeout of that name, and clearing the
    /// state cancels it.
    /// </summary>
    /// <remarks>
    /// A replacement or cancellation that commits before the due time is certain. After that time, the event may already be in its
    /// stream, so its handler checks whether it still applies. A state has at most 16 timeouts.
    /// </remarks>
    /// <param name="name">Identifies the timeout within this state. It has at most 200 characters.</param>
    /// <param name="stream">A stream that this grain got from a Doozer provider in the store of the state.</param>
    /// <param name="item">The event, which is copied at once. Its class must exist until the event is delivered.</param>
    /// <param name="due">The instant, by the store's clock. If it has passed, the event enters its stream as soon as possible.</param>
    /// <exception cref="ArgumentOutOfRangeException">The instant is more than 3,650 days away.</exception>
    /// <exception cref="InvalidOperationException">The stream has another provider, or the callback has returned.</exception>
    public void Schedule<T>(string name, IAsyncStream<T> stream, T item, DateTimeOffset due) =>
        Add(RequireName(name), stream, item, At(due));

    /// <inheritdoc cref="Schedule{T}(string, IAsyncStream{T}, T, DateTimeOffset)" path="/summary|/remarks"/>
    /// <param name="name">Identifies the timeout within this state. It has at most 200 characters.</param>
    /// <param name="stream">A stream that this grain got from a Doozer provider in the store of the state.</param>
    /// <param name="item">The event, which is copied at once. Its class must exist until the event is delivered.</param>
    /// <param name="delay">The time from the start of the commit's write, by the store's clock.</param>
    /// <exception cref="ArgumentOutOfRangeException">The delay is infinite, or exceeds 3,650 days.</exception>
    /// <exception cref="InvalidOperationException">The stream has another provider, or the callback has returned.</exception>
    public void Schedule<T>(string name, IAsyncStream<T> stream, T item, TimeSpan delay) =>
        Add(RequireName(name), stream, item, After(delay));

    /// <summary>Cancels a named timeout of the state, if it has one. That is certain if it commits before the due time.</summary>
    /// <exception cref="InvalidOperationException">The callback has returned.</exception>
    public void Cancel(string name)
    {
        RequireName(name);
        ThrowIfClosed();
        Replace(name);
    }

    /// <summary>Rejects a publication in a commit's callback. The commit fails too, because the task is rarely awaited.</summary>
    internal static void RejectPlainPublication()
    {
        if (_running is { } commit)
        {
            commit._hasPlainPublication = true;
            throw new InvalidOperationException(PlainPublication);
        }
    }

    /// <summary>Runs a callback, and serializes its events with the current request context.</summary>
    internal static StagedCommit Collect(IServiceProvider services, Action<StateCommit> change, MarkChange? mark, int generation)
    {
        var commit = new StateCommit(services);
        var outer = _running;
        _running = commit;
        try
        {
            change(commit);
        }
        finally
        {
            _running = outer;
            commit._isClosed = true;
        }

        if (commit._hasPlainPublication)
        {
            throw new InvalidOperationException(PlainPublication);
        }

        var batches = new OutgoingBatch[commit._batches.Count];
        for (var index = 0; index < batches.Length; index++)
        {
            var ((stream, time), name, provider, events) = commit._batches[index];
            var context = RequestContextExtensions.Export(services.GetRequiredService<DeepCopier>());
            using var span = StreamTracing.StartCreate(provider.Name, stream.StreamId, events.Count);
            batches[index] = provider.CreateBatch(stream.StreamId, events, context) with { Time = time, Name = name };
        }

        return new(batches, mark, generation) { Names = commit._names };
    }

    private static string RequireName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(name.Length, MaxNameLength);
        return name;
    }

    private static BatchTime After(TimeSpan delay)
    {
        if (delay == Timeout.InfiniteTimeSpan || delay > TimeSpan.FromDays(MaxDelayDays))
        {
            throw new ArgumentOutOfRangeException(
                nameof(delay),
                delay,
                $"The event was not published, because its delay is infinite or exceeds {MaxDelayDays} days. Pass a shorter "
                    + "delay, or omit an event that is never due.");
        }

        return new(Delay: delay > TimeSpan.Zero ? delay : TimeSpan.Zero);
    }

    private BatchTime At(DateTimeOffset due)
    {
        if (due - DoozerClock.Of(_services).GetUtcNow() > TimeSpan.FromDays(MaxDelayDays))
        {
            throw new ArgumentOutOfRangeException(
                nameof(due),
                due,
                $"The event was not published, because it is due in more than {MaxDelayDays} days. Pass an earlier time, or omit "
                    + "an event that is never due.");
        }

        // A batch's path has no negative time.
        return new(Instant: due < DateTimeOffset.UnixEpoch ? DateTimeOffset.UnixEpoch : due);
    }

    private void Add<T>(string? name, IAsyncStream<T> stream, T item, BatchTime time)
    {
        ArgumentNullException.ThrowIfNull(stream);
        ArgumentNullException.ThrowIfNull(item);
        ThrowIfClosed();
        var provider = FindProvider(stream);

        // Orleans' copier would share the lists of an event that is marked as immutable, unlike OnNextAsync.
        var serializer = _services.GetRequiredService<Serializer>();
        var copy = serializer.Deserialize<object>(serializer.SerializeToArray<object>(item))!;
        var key = new BatchKey(new(provider.Name, stream.StreamId), time);
        if (name is not null)
        {
            Replace(name);
            _open.Remove(key);
            _batches.Add(new(key, name, provider, [copy]));
            return;
        }

        if (!_open.TryGetValue(key, out var batch))
        {
            batch = new(key, Name: null, provider, []);
            _open.Add(key, batch);
            _batches.Add(batch);
        }

        batch.Items.Add(copy);
    }

    private void Replace(string name)
    {
        _batches.RemoveAll(batch => batch.Name == name);
        if (!_names.Contains(name))
        {
            _names.Add(name);
        }
    }

    private void ThrowIfClosed()
    {
        if (_isClosed)
        {
            throw new InvalidOperationException(
                "The call has no effect, because its commit has begun. Use a commit only within its callback.");
        }
    }

    private StreamAdapter FindProvider<T>(IAsyncStream<T> stream)
    {
        var name = stream.ProviderName;
        if (_services.GetKeyedService<IQueueAdapterFactory>(name) is not StreamAdapter adapter)
        {
            throw new InvalidOperationException(
                $"Nothing was written, because the stream provider '{name}' is not Doozer's. Add it with AddDoozerStreams.");
        }

        // A client of another Orleans cluster can have a provider of the same name. Orleans keeps one object for each stream
        // that an activation has asked for.
        if (!ReferenceEquals(stream, _services.GetRequiredKeyedService<IStreamProvider>(name).GetStream<T>(stream.StreamId)))
        {
            throw new InvalidOperationException(
                $"Nothing was written, because the stream {stream.StreamId} may belong to another cluster. Get it in this grain, "
                + $"from this.GetStreamProvider(\"{name}\").");
        }

        return adapter;
    }

    private sealed record Batch(BatchKey Key, string? Name, StreamAdapter Provider, List<object> Items);

    private readonly record struct BatchKey(QualifiedStreamId Stream, BatchTime Time)
    {
        public bool Equals(BatchKey other) => Time == other.Time && StreamIdComparer.Instance.Equals(Stream, other.Stream);

        public override int GetHashCode() => HashCode.Combine(StreamIdComparer.Instance.GetHashCode(Stream), Time);
    }
}
