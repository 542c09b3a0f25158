using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Orleans.Doozer.StateSerialization;

/// <summary>
/// Keeps half of a surrogate pair, which a truncated string can have. UTF-8 cannot encode it, so it is written as an escape, and
/// Json.NET would read that escape as U+FFFD.
/// </summary>
internal static partial class LoneSurrogates
{
    /// <summary>Gets UTF-8 that writes those escapes. The preamble is empty.</summary>
    public static Encoding Utf8 { get; } = CreateEncoding();

    /// <summary>Returns the text of some JSON, with the characters in place of those escapes.</summary>
    public static TextReader Read(ReadOnlyMemory<byte> json)
    {
        if (json.Span.IndexOf(@"\ud"u8) < 0)
        {
            return new Utf8TextReader(json);
        }

        return new StringReader(Escape().Replace(Encoding.UTF8.GetString(json.Span), Unescape));
    }

    private static Encoding CreateEncoding()
    {
        var encoding = (Encoding)new UTF8Encoding(encoderShouldEmitUTF8Identifier: false).Clone();
        encoding.EncoderFallback = new Fallback();
        return encoding;
    }

    // An escaped backslash is matched too, so that it cannot start an escape.
    [GeneratedRegex(@"\\\\|\\u[dD][89a-fA-F][0-9a-fA-F]{2}")]
    private static partial Regex Escape();

    private static string Unescape(Match escape)
    {
        if (escape.Length == 2)
        {
            return escape.Value;
        }

        return $"{(char)ushort.Parse(escape.ValueSpan[2..], NumberStyles.AllowHexSpecifier, provider: null)}";
    }

    private sealed class Fallback : EncoderFallback
    {
        public override int MaxCharCount => 6;

        public override EncoderFallbackBuffer CreateFallbackBuffer() => new Buffer();
    }

    private sealed class Buffer : EncoderFallbackBuffer
    {
        private string _escape = "";
        private int _next;

        public override int Remaining => _escape.Length - _next;

        public override bool Fallback(char charUnknown, int index)
        {
            _escape = $"\\u{(int)charUnknown:x4}";
            _next = 0;
            return true;
        }

        // UTF-8 encodes every complete pair.
        public override bool Fallback(char charUnknownHigh, char charUnknownLow, int index) => throw new NotSupportedException();

        public override char GetNextChar() => Remaining > 0 ? _escape[_next++] : '\0';

        public override bool MovePrevious()
        {
            if (_next == 0)
            {
                return false;
            }

            _next--;
            return true;
        }
    }
}
