using System.Net;
using System.Text;

namespace Orleans.Doozer.Operations.Streams;

/// <summary>
/// Defines the name by which operators see and select a stream: <c>NAMESPACE/KEY</c>. Bytes that a path cannot contain are
/// percent-encoded, so a name is unique within its provider, and is one word that is safe to print.
/// </summary>
internal static class StreamName
{
    /// <summary>Stands for the streams of all batches that cannot be decrypted.</summary>
    public const string Encrypted = "(encrypted)";

    /// <summary>Stands for the files that are not batches.</summary>
    public const string Unreadable = "(unreadable)";

    private const string HexDigits = "0123456789ABCDEF";

    public static bool IsKnown(string name) => name is not (Encrypted or Unreadable);

    public static string Of(ReadOnlySpan<byte> space, ReadOnlySpan<byte> key)
    {
        var name = new StringBuilder(space.Length + key.Length + 1);
        Append(name, space);
        name.Append('/');
        Append(name, key);
        return name.ToString();
    }

    /// <summary>Returns the name of a stored value's stream. <paramref name="header"/> is null if it could not be read.</summary>
    public static string Of(BatchHeader? header, ReadOnlySpan<byte> stored, bool isDecoded)
    {
        if (header is { } batch)
        {
            return Of(batch.Namespace, batch.Key);
        }

        return !isDecoded && EncryptedValue.HasPrefix(stored) ? Encrypted : Unreadable;
    }

    /// <summary>Normalizes a name, which may also be written without escapes, as in a log. Returns null for other text.</summary>
    public static string? TryParse(string text)
    {
        if (!IsKnown(text))
        {
            return text;
        }

        return text.Split('/', 2) is [var space, var key] ? Of(Unescape(space), Unescape(key)) : null;
    }

    private static void Append(StringBuilder name, ReadOnlySpan<byte> part)
    {
        foreach (var each in part)
        {
            // A command line would take a leading hyphen for an option.
            var isOption = each == '-' && name.Length == 0;
            if (each != '%' && !isOption && DoozerPath.IsNameCharacter((char)each))
            {
                name.Append((char)each);
            }
            else
            {
                name.Append('%').Append(HexDigits[each >> 4]).Append(HexDigits[each & 15]);
            }
        }
    }

    private static byte[] Unescape(string part)
    {
        var bytes = Encoding.UTF8.GetBytes(part.Replace("+", "%2B", StringComparison.Ordinal));
        return WebUtility.UrlDecodeToBytes(bytes, 0, bytes.Length);
    }
}
