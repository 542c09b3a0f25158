using System.Runtime.Serialization;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Contains the events of one publication. They stay serialized until <see cref="GetEvents{T}"/> is called, so the silo that
/// reads a queue need not know their types.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.StreamBatch")]
public sealed class DoozerStreamBatch : IBatchContainer
{
    [Id(1)]
    private readonly long _revision;

    [Id(2)]
    private readonly ReadOnlyMemory<byte> _context;

    [Id(3)]
    private readonly ReadOnlyMemory<byte> _events;

    [NonSerialized]
    private readonly Serializer _serializer;

    // Orleans calls this for a batch that arrives in a message.
    [GeneratedActivatorConstructor]
    internal DoozerStreamBatch(Serializer serializer) => _serializer = serializer;

    internal DoozerStreamBatch(
        StreamId stream, Revision revision, ReadOnlyMemory<byte> context, ReadOnlyMemory<byte> events, Serializer serializer)
    {
        StreamId = stream;
        _revision = revision.Value;
        _context = context;
        _events = events;
        _serializer = serializer;
    }

    /// <summary>Gets the stream to which the events were published.</summary>
    [Id(0)]
    public StreamId StreamId { get; }

    /// <summary>Gets the token, whose sequence number is the revision at which the batch was queued.</summary>
    public StreamSequenceToken SequenceToken => new EventSequenceTokenV2(_revision);

    /// <summary>Gets the ID that all calls with this batch to one subscription share.</summary>
    [Id(4)]
    internal long Delivery { get; private init; }

    /// <summary>Gets the name of the provider that delivers the batch.</summary>
    [Id(5)]
    internal string? Provider { get; private init; }

    /// <summary>Gets whether the batch is delivered to an implicit subscription.</summary>
    [Id(6)]
    internal bool IsImplicit { get; private init; }

    /// <summary>Gets or sets the path of the batch's file.</summary>
    [Id(7)]
    internal string? Path { get; set; }

    /// <summary>Gets or sets the revision of that file when these events were read from it.</summary>
    [Id(8)]
    internal long FileRevision { get; set; }

    /// <summary>Gets the position of the first event to deliver. A replaced handler has received the earlier ones.</summary>
    [Id(9)]
    internal int FirstIndex { get; private set; }

    /// <summary>Gets or sets the subscription's next batches, with which the subscriber may continue in the same call.</summary>
    [Id(10)]
    internal DoozerStreamBatch[]? Followers { get; set; }

    /// <summary>Gets or sets how many of the next batches the subscriber has reported as handled too.</summary>
    [field: NonSerialized]
    internal int HandledFollowers { get; set; }

    internal Revision Revision => new(_revision);

    /// <summary>Gets the type for which the events were last enumerated, which is that of the subscription's handler.</summary>
    [field: NonSerialized]
    internal Type? HandlerType { get; private set; }

    /// <summary>Gets the types of the events that the last enumeration has skipped. Null stands for a null event.</summary>
    [field: NonSerialized]
    internal List<Type?>? SkippedTypes { get; private set; }

    /// <summary>Gets the position after the last event that an enumeration has returned.</summary>
    [field: NonSerialized]
    internal int EndIndex { get; private set; }

    /// <summary>Reads a queued or failed batch from its file. An encrypted one needs its key in
    /// <c>DOOZER_ENCRYPTION_KEY</c> or <c>DOOZER_ENCRYPTION_KEY_FILE</c>.</summary>
    /// <param name="file">A file below <c>/orleans-stream</c>.</param>
    /// <param name="serializer">The Orleans serializer of an application that knows the events' types.</param>
    /// <exception cref="FormatException">The file is not a batch, or cannot be decrypted.</exception>
    public static DoozerStreamBatch Parse(DoozerEntry file, Serializer serializer) => Parse(file, serializer, keys: null);

    /// <summary>Reads a queued or failed batch from its file, with the application's own encryption keys.</summary>
    /// <param name="file">A file below <c>/orleans-stream</c>.</param>
    /// <param name="serializer">The Orleans serializer of an application that knows the events' types.</param>
    /// <param name="keys">The keys, or null for those of the process.</param>
    /// <exception cref="FormatException">The file is not a batch, or cannot be decrypted.</exception>
    public static DoozerStreamBatch Parse(DoozerEntry file, Serializer serializer, EncryptionKeys? keys)
    {
        ArgumentNullException.ThrowIfNull(file);
        ArgumentNullException.ThrowIfNull(serializer);
        if (!new BatchDecoder(serializer, ValueCodec.Create(keys)).TryRead(file, out var batch, out var problem))
        {
            throw new FormatException($"The stream events cannot be read: {problem}.");
        }

        return batch;
    }

    /// <summary>Deserializes the events, and returns those of type <typeparamref name="T"/> with their tokens.</summary>
    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>()
    {
        var events = ReadEvents();
        HandlerType = typeof(T);
        SkippedTypes = null;
        for (var index = 0; index < events.Count; index++)
        {
            if (events[index] is not T item)
            {
                SkippedTypes ??= [];
                SkippedTypes.Add(events[index]?.GetType());
            }
            else if (index >= FirstIndex)
            {
                EndIndex = index + 1;
                yield return new(item, new EventSequenceTokenV2(_revision, index));
            }
        }
    }

    /// <summary>Copies the publisher's request context into the current one.</summary>
    /// <returns>Whether the publisher had a request context.</returns>
    public bool ImportRequestContext()
    {
        if (ReadContext() is not { } context)
        {
            return false;
        }

        RequestContextExtensions.Import(context);
        return true;
    }

    internal bool HasContextOf(DoozerStreamBatch other) => _context.Span.SequenceEqual(other._context.Span);

    internal Dictionary<string, object>? ReadContext() =>
        _context.IsEmpty ? null : _serializer.Deserialize<Dictionary<string, object>>(_context.Span);

    /// <summary>Counts the events without their types.</summary>
    internal int CountEvents() => WireReader.ReadListLength(_events);

    internal List<object?> ReadEvents()
    {
        try
        {
            return _serializer.Deserialize<List<object?>>(_events.Span)!;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // Orleans' own message for an unknown class names neither the class nor the cause.
            throw new SerializationException(
                "An event's class was probably renamed or removed, or has changed, so the batch cannot be deserialized. Keep a "
                + "class with the stored name beside the new one, and let the subscriber take both.",
                exception);
        }
    }

    /// <summary>Returns a copy for a further call, which delivers the events from a position on.</summary>
    internal DoozerStreamBatch CopyFrom(int index)
    {
        var rest = CopyFor(Provider!, Delivery, Revision, IsImplicit);
        rest.FirstIndex = index;
        return rest;
    }

    /// <summary>Returns a copy for one call, because a local subscriber records on it which events it has taken.</summary>
    internal DoozerStreamBatch CopyFor(string provider, long delivery, Revision revision, bool isImplicit) =>
        new(StreamId, revision, _context, _events, _serializer)
        {
            Provider = provider,
            Delivery = delivery,
            IsImplicit = isImplicit,
            Path = Path,
            FileRevision = FileRevision,
        };
}
