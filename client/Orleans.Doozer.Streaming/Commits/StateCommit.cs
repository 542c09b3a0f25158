using Microsoft.Extensions.DependencyInjection;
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

    // A callback is synchronous, and a task that it starts may publish after the commit.
    [ThreadStatic]
    private static StateCommit? _running;

    private readonly IServiceProvider _services;
    private readonly OrderedDictionary<BatchKey, (StreamAdapter Provider, List<object> Items)> _events = [];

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
        ArgumentNullException.ThrowIfNull(stream);
        ArgumentNullException.ThrowIfNull(item);
        if (delay == Timeout.InfiniteTimeSpan || delay > TimeSpan.FromDays(MaxDelayDays))
        {
            throw new ArgumentOutOfRangeException(
                nameof(delay),
                delay,
                $"The event was not published, because its delay is infinite or exceeds {MaxDelayDays} days. Pass a shorter "
                    + "delay, or omit an event that is never due.");
        }

        if (_isClosed)
        {
            throw new InvalidOperationException(
                "The event was not published, because its commit has begun. Call Publish only within the commit's callback.");
        }

        var provider = FindProvider(stream);

        // Orleans' copier would share the lists of an event that is marked as immutable, unlike OnNextAsync.
        var serializer = _services.GetRequiredService<Serializer>();
        var copy = serializer.Deserialize<object>(serializer.SerializeToArray<object>(item))!;
        var key = new BatchKey(new(provider.Name, stream.StreamId), delay > TimeSpan.Zero ? delay : TimeSpan.Zero);
        if (!_events.TryGetValue(key, out var batch))
        {
            batch = (provider, []);
            _events.Add(key, batch);
        }

        batch.Items.Add(copy);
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
    internal static OutgoingBatch[] Collect(IServiceProvider services, Action<StateCommit> change)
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

        var batches = new OutgoingBatch[commit._events.Count];
        for (var index = 0; index < batches.Length; index++)
        {
            var ((stream, delay), (provider, events)) = commit._events.GetAt(index);
            var context = RequestContextExtensions.Export(services.GetRequiredService<DeepCopier>());
            using var span = StreamTracing.StartCreate(provider.Name, stream.StreamId, events.Count);
            batches[index] = provider.CreateBatch(stream.StreamId, events, context) with { Delay = delay };
        }

        return batches;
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

    private readonly record struct BatchKey(QualifiedStreamId Stream, TimeSpan Delay)
    {
        public bool Equals(BatchKey other) => Delay == other.Delay && StreamIdComparer.Instance.Equals(Stream, other.Stream);

        public override int GetHashCode() => HashCode.Combine(StreamIdComparer.Instance.GetHashCode(Stream), Delay);
    }
}
