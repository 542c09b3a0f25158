using System.Text;
using Orleans.Serialization;

namespace Orleans.Doozer.Streaming;

/// <summary>Writes and reads the file of a batch, whose format <see cref="BatchHeader"/> defines.</summary>
internal static class BatchFile
{
    /// <summary>The largest file, which is the default limit of a value.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>The most that a stream's namespace and key may have together. Grain IDs and logs repeat them.</summary>
    public const int MaxStreamIdBytes = 16 << 10;

    // This approximates the path and the objects that accompany a value, so that tiny batches reach the limits too.
    private const int OverheadBytes = 300;

    /// <summary>Returns what a file of a length counts against the limits of memory.</summary>
    public static int CostOf(int length) => length + OverheadBytes;

    public static byte[] Write(StreamId stream, List<object> events, Dictionary<string, object>? context, Serializer serializer)
    {
        if (stream.FullKey.Length > MaxStreamIdBytes)
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"the events were not published: their stream's namespace and key have {stream.FullKey.Length} bytes, and "
                    + "the limit is 16 KiB; use a shorter key, such as a hash");
        }

        var contextBytes = context is { Count: > 0 } ? serializer.SerializeToArray(context) : [];
        var header = BatchHeader.Write(stream.Namespace, stream.Key, contextBytes.Length);
        return [.. header, .. contextBytes, .. serializer.SerializeToArray(events)];
    }

    /// <summary>Returns the batch of a plain value, which shares its memory, or null if the value has another format.</summary>
    public static DoozerStreamBatch? TryRead(ReadOnlyMemory<byte> value, Revision revision, Serializer serializer)
    {
        if (BatchHeader.TryRead(value) is not { } header)
        {
            return null;
        }

        return new(CreateStreamId(header.Namespace, header.Key), revision, header.Context, header.Events, serializer);
    }

    // Only the overload for text accepts an empty key.
    public static StreamId CreateStreamId(byte[] space, byte[] key) =>
        key.Length == 0 ? StreamId.Create(Encoding.UTF8.GetString(space), "") : StreamId.Create(space, key);
}
