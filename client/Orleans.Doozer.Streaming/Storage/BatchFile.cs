using System.Globalization;
using System.Net;
using System.Text;
using Orleans.Serialization;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Defines the stored form of a batch: the text line <c>batch/1 NAMESPACE KEY LENGTH</c>, the request context with that length,
/// and the events. The stream's names are URL-encoded, and the other parts come from Orleans' serializer.
/// </summary>
internal static class BatchFile
{
    /// <summary>The largest file, which is the default limit of a value.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>The most that a stream's namespace and key may have together. Grain IDs and logs repeat them.</summary>
    public const int MaxStreamIdBytes = 16 << 10;

    private const string Format = "batch/1";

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
        var header = $"{Format} {Escape(stream.Namespace)} {Escape(stream.Key)} {contextBytes.Length}\n";
        return [.. Encoding.ASCII.GetBytes(header), .. contextBytes, .. serializer.SerializeToArray(events)];
    }

    /// <summary>Returns the batch of a plain value, which shares its memory, or null if the value has another format.</summary>
    public static DoozerStreamBatch? TryRead(ReadOnlyMemory<byte> value, Revision revision, Serializer serializer)
    {
        var end = value.Span.IndexOf((byte)'\n');
        if (end < 0)
        {
            return null;
        }

        var fields = Encoding.ASCII.GetString(value.Span[..end]).Split(' ', 5);
        if (fields is not [Format, var space, var key, var length])
        {
            return null;
        }

        var body = value[(end + 1)..];
        if (!int.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out var split) || split >= body.Length)
        {
            return null;
        }

        // Orleans keeps the length of a namespace in 16 bits.
        var spaceBytes = Unescape(space);
        if (spaceBytes.Length > ushort.MaxValue)
        {
            return null;
        }

        return new(CreateStreamId(spaceBytes, Unescape(key)), revision, body[..split], body[split..], serializer);
    }

    // Only the overload for text accepts an empty key.
    private static StreamId CreateStreamId(byte[] space, byte[] key) =>
        key.Length == 0 ? StreamId.Create(Encoding.UTF8.GetString(space), "") : StreamId.Create(space, key);

    private static string Escape(ReadOnlyMemory<byte> name) =>
        Encoding.ASCII.GetString(WebUtility.UrlEncodeToBytes(name.ToArray(), 0, name.Length));

    private static byte[] Unescape(string name) => WebUtility.UrlDecodeToBytes(Encoding.ASCII.GetBytes(name), 0, name.Length);
}
