using System.Buffers;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Orleans.Doozer.Operations.Console;

namespace Orleans.Doozer.Operations.Dump;

/// <summary>The text format of a dump: one line for each file, with its path, a space and its escaped value.</summary>
internal static class DumpFormat
{
    /// <summary>Writes a file's line.</summary>
    internal static void Write(OutputWriter output, string path, ReadOnlySpan<byte> value)
    {
        output.Write(path);
        output.Write(value.IsEmpty ? "" : " ");
        WriteValue(output, value);
    }

    /// <summary>Writes an escaped value, and ends the line.</summary>
    internal static void WriteValue(OutputWriter output, ReadOnlySpan<byte> value)
    {
        while (!value.IsEmpty)
        {
            bool isText = Rune.DecodeFromUtf8(value, out Rune rune, out int length) == OperationStatus.Done;
            WriteRune(output, rune, value[..length], isText, isAtEnd: length == value.Length);
            value = value[length..];
        }

        output.Write("\n");
    }

    /// <summary>Decodes an escaped value. Returns an error message, or null on success.</summary>
    internal static string? Unescape(ReadOnlySpan<byte> text, out ByteString value)
    {
        byte[] bytes = new byte[text.Length];
        int count = 0;
        value = ByteString.Empty;
        while (!text.IsEmpty)
        {
            byte first = text[0];
            int length = 1;
            if (first == '\\')
            {
                (length, first) = text.Length < 2 ? (0, first) : text[1] switch
                {
                    (byte)'\\' => (2, (byte)'\\'),
                    (byte)'n' => (2, (byte)'\n'),
                    (byte)'r' => (2, (byte)'\r'),
                    (byte)'t' => (2, (byte)'\t'),
                    (byte)'x' when text.Length >= 4
                        && byte.TryParse(text[2..4], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte part)
                        => (4, part),
                    _ => (0, first),
                };
            }

            if (length == 0)
            {
                return @"a backslash in a value must be written as \\";
            }

            bytes[count++] = first;
            text = text[length..];
        }

        // Escaped binary data has up to four times the length of its value, which stays in memory.
        Array.Resize(ref bytes, count);
        value = UnsafeByteOperations.UnsafeWrap(bytes);
        return null;
    }

    private static void WriteRune(OutputWriter output, Rune rune, ReadOnlySpan<byte> bytes, bool isText, bool isAtEnd)
    {
        string? escape = (isText, rune.Value) switch
        {
            (true, '\\') => @"\\",
            (true, '\n') => @"\n",
            (true, '\r') => @"\r",
            (true, '\t') => @"\t",
            _ => null,
        };
        if (escape is not null)
        {
            output.Write(escape);
        }
        else if (isText && !(isAtEnd && rune.Value == ' ') && Rune.GetUnicodeCategory(rune)
            is not (UnicodeCategory.Control or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator))
        {
            output.Write(bytes);
        }
        else
        {
            // A trailing space is also escaped, because many editors remove it.
            foreach (byte part in bytes)
            {
                output.Write(string.Create(CultureInfo.InvariantCulture, $"\\x{part:x2}"));
            }
        }
    }
}
