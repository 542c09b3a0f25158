using System.Buffers;
using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>Escapes what a terminal would execute instead of display, so that stored or remote text cannot control it.</summary>
internal static class TerminalText
{
    /// <summary>
    /// Writes each byte of a control character, a bidirectional override or invalid UTF-8 as <c>\xNN</c>. Tabs and line ends
    /// are kept.
    /// </summary>
    public static string Escape(ReadOnlySpan<byte> text)
    {
        var escaped = new StringBuilder(text.Length);
        Span<char> characters = stackalloc char[2];
        while (!text.IsEmpty)
        {
            var isValid = Rune.DecodeFromUtf8(text, out var rune, out var length) == OperationStatus.Done;

            // A carriage return without a line feed would let later text overwrite the line.
            if (text is [(byte)'\t' or (byte)'\n', ..] or [(byte)'\r', (byte)'\n', ..] || (isValid && !IsControl(rune)))
            {
                escaped.Append(characters[..rune.EncodeToUtf16(characters)]);
            }
            else
            {
                foreach (var part in text[..length])
                {
                    escaped.Append(CultureInfo.InvariantCulture, $"\\x{part:x2}");
                }
            }

            text = text[length..];
        }

        return escaped.ToString();
    }

    /// <summary>Escapes line ends too, so that text from a user cannot forge a line of a log.</summary>
    public static string EscapeLine(string text) => Escape(Encoding.UTF8.GetBytes(text))
        .Replace("\r", @"\x0d", StringComparison.Ordinal)
        .Replace("\n", @"\x0a", StringComparison.Ordinal);

    /// <summary>Escapes text if the writer is a standard stream that leads to a terminal.</summary>
    public static string EscapeFor(TextWriter writer, string text)
    {
        var isTerminal =
            (writer == Console.Out && !Console.IsOutputRedirected) || (writer == Console.Error && !Console.IsErrorRedirected);
        return isTerminal ? Escape(Encoding.UTF8.GetBytes(text)) : text;
    }

    private static bool IsControl(Rune rune) =>
        Rune.IsControl(rune) || rune.Value is (>= 0x202A and <= 0x202E) or (>= 0x2066 and <= 0x2069);
}
