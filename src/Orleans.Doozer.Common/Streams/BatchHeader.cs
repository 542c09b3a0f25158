using System.Globalization;
using System.Net;
using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// Defines the stored form of a batch: the text line <c>batch/1 NAMESPACE KEY LENGTH</c>, the request context with that length,
/// and the events. The stream's names are URL-encoded, and the other parts come from Orleans' serializer.
/// </summary>
/// <param name="Namespace">The stream's namespace, which is empty if it has none.</param>
/// <param name="Key">The stream's key.</param>
/// <param name="Context">The serialized request context, which may be empty.</param>
/// <param name="Events">The serialized list of events.</param>
internal readonly record struct BatchHeader(
    byte[] Namespace, byte[] Key, ReadOnlyMemory<byte> Context, ReadOnlyMemory<byte> Events)
{
    private const string Format = "batch/1";

    /// <summary>Returns the line that precedes a request context of a length.</summary>
    public static byte[] Write(ReadOnlyMemory<byte> space, ReadOnlyMemory<byte> key, int contextLength) =>
        Encoding.ASCII.GetBytes($"{Format} {Escape(space)} {Escape(key)} {contextLength}\n");

    /// <summary>Splits a plain value, whose memory the result shares. Returns null if the value has another format.</summary>
    public static BatchHeader? TryRead(ReadOnlyMemory<byte> value)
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
        return spaceBytes.Length > ushort.MaxValue ? null : new(spaceBytes, Unescape(key), body[..split], body[split..]);
    }

    private static string Escape(ReadOnlyMemory<byte> name) =>
        Encoding.ASCII.GetString(WebUtility.UrlEncodeToBytes(name.ToArray(), 0, name.Length));

    private static byte[] Unescape(string name)
    {
        var bytes = Encoding.ASCII.GetBytes(name);
        return name.AsSpan().ContainsAny('%', '+') ? WebUtility.UrlDecodeToBytes(bytes, 0, bytes.Length) : bytes;
    }
}
