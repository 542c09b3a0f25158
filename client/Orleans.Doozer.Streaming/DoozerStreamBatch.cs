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

    /// <summary>Gets the token, whose sequence number is the revision of the batch's file.</summary>
    public StreamSequenceToken SequenceToken => new EventSequenceTokenV2(_revision);

    /// <summary>Reads a queued or failed batch from its file.</summary>
    /// <param name="file">A file below <c>/orleans-stream</c>.</param>
    /// <param name="serializer">The Orleans serializer of an application that knows the events' types.</param>
    /// <exception cref="FormatException">The file is not a batch.</exception>
    public static DoozerStreamBatch Parse(DoozerEntry file, Serializer serializer)
    {
        ArgumentNullException.ThrowIfNull(file);
        ArgumentNullException.ThrowIfNull(serializer);
        return BatchFile.TryRead(file, serializer) ?? throw new FormatException(
            $"{file.Path} cannot be read as stream events, because it lacks a batch's header. Inspect it with 'doozer get'.");
    }

    /// <summary>Deserializes the events, and returns those of type <typeparamref name="T"/> with their tokens.</summary>
    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>()
    {
        var events = _serializer.Deserialize<List<object>>(_events.Span)!;
        for (var index = 0; index < events.Count; index++)
        {
            if (events[index] is T item)
            {
                yield return new(item, new EventSequenceTokenV2(_revision, index));
            }
        }
    }

    /// <summary>Copies the publisher's request context into the current one.</summary>
    /// <returns>Whether the publisher had a request context.</returns>
    public bool ImportRequestContext()
    {
        if (_context.IsEmpty)
        {
            return false;
        }

        RequestContextExtensions.Import(_serializer.Deserialize<Dictionary<string, object>>(_context.Span));
        return true;
    }
}
