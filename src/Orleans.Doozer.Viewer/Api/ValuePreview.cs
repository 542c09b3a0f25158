using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>A prefix of a value for JSON, encoded as text if it is text and as base64 otherwise.</summary>
internal readonly record struct ValuePreview(int Length, string Encoding, string Value, bool Truncated)
{
    /// <summary>The preview size for a file and for the versions in its history.</summary>
    public const int FileBytes = 64 * 1024;

    /// <summary>The preview size for an event.</summary>
    public const int EventBytes = 1024;

    /// <summary>The preview size for a row of a list.</summary>
    public const int ListBytes = 100;

    private const string Text = "text";
    private const string Base64 = "base64";
    private const int MaxRuneBytes = 4;

    private static readonly SearchValues<byte> ControlCharacters = SearchValues.Create(
        [.. Enumerable.Range(0, 0x20).Except(['\t', '\n', '\r']).Select(static value => (byte)value), 0x7F]);

    /// <summary>Creates a preview of at most <paramref name="bytes"/> bytes.</summary>
    public static ValuePreview Of(ReadOnlySpan<byte> value, int bytes)
    {
        var truncated = value.Length > bytes;
        var shown = truncated ? value[..bytes] : value;
        var text = truncated ? TrimPartialRune(shown) : shown;
        return IsText(text)
            ? new(value.Length, Text, System.Text.Encoding.UTF8.GetString(text), truncated)
            : new(value.Length, Base64, Convert.ToBase64String(shown), truncated);
    }

    /// <summary>Creates the preview of a single file. Unlike in a list, its encoding depends on the whole value.</summary>
    public static ValuePreview OfFile(ReadOnlySpan<byte> value)
    {
        if (value.Length > FileBytes && !IsText(value))
        {
            return new(value.Length, Base64, Convert.ToBase64String(value[..FileBytes]), Truncated: true);
        }

        return Of(value, FileBytes);
    }

    /// <summary>Estimates the memory of a preview: its objects, its string, and the buffer in which JSON escapes it.</summary>
    public static long MemoryOf(int length, int bytes) => 256 + (6L * Math.Min(length, bytes));

    /// <summary>Decodes a value that a client sent.</summary>
    /// <exception cref="ViewerException">The encoding is unknown, or the value is not valid in it.</exception>
    public static byte[] Parse(string encoding, string value)
    {
        switch (encoding)
        {
            case Text:
                return System.Text.Encoding.UTF8.GetBytes(value);
            case Base64:
                var bytes = new byte[value.Length];
                return Convert.TryFromBase64String(value, bytes, out var length)
                    ? bytes[..length]
                    : throw ViewerException.BadRequest("the value is not valid base64");
            default:
                throw ViewerException.BadRequest("the encoding must be text or base64");
        }
    }

    /// <summary>Removes a trailing UTF-8 sequence that truncation has left incomplete.</summary>
    private static ReadOnlySpan<byte> TrimPartialRune(ReadOnlySpan<byte> cut)
    {
        for (var back = 1; back <= MaxRuneBytes && back <= cut.Length; back++)
        {
            if ((cut[^back] & 0xC0) != 0x80)
            {
                var status = Rune.DecodeFromUtf8(cut[^back..], out _, out var used);
                var whole = status == OperationStatus.Done && used == back;
                return whole ? cut : cut[..^back];
            }
        }

        return cut;
    }

    private static bool IsText(ReadOnlySpan<byte> value) => Utf8.IsValid(value) && !value.ContainsAny(ControlCharacters);
}
