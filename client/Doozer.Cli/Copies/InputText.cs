using System.Text;
using System.Text.Unicode;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Normalizes input text, which may have a byte order mark (BOM), UTF-16 encoding or other line endings.</summary>
internal static class InputText
{
    private const int BlockBytes = 64 * 1024;
    private const byte LineFeed = (byte)'\n';
    private const byte CarriageReturn = (byte)'\r';

    /// <summary>Converts the text to UTF-8 without a BOM. Lines are then terminated by LF or CRLF.</summary>
    /// <exception cref="CommandException">The input is not text. The message names the line.</exception>
    internal static ReadOnlyMemory<byte> Read(ReadOnlyMemory<byte> input)
    {
        (Encoding? utf16, int markLength) = DetectEncoding(input.Span);
        ReadOnlyMemory<byte> text = input[markLength..];
        if (utf16 is not null)
        {
            text = Encoding.Convert(utf16, Encoding.UTF8, text.ToArray());
        }

        RequireText(text.Span, firstLine: 1);
        if (!text.Span.Contains(CarriageReturn) || text.Span.Contains(LineFeed))
        {
            return text;
        }

        byte[] lines = text.ToArray();
        lines.AsSpan().Replace(CarriageReturn, LineFeed);
        return lines;
    }

    /// <summary>
    /// Reads a stream as UTF-8 without a BOM, in blocks that may end within a character. A block is valid until the next is read.
    /// </summary>
    /// <exception cref="CommandException">The input is a backup.</exception>
    internal static IEnumerable<ReadOnlyMemory<byte>> ReadBlocks(Stream input)
    {
        byte[] buffer = new byte[BlockBytes];
        int length = input.ReadAtLeast(buffer, BlockBytes, throwOnEndOfStream: false);
        (Encoding? utf16, int start) = DetectEncoding(buffer.AsSpan(0, length));
        Decoder? decoder = utf16?.GetDecoder();
        char[] characters = new char[utf16?.GetMaxCharCount(BlockBytes) ?? 0];
        while (true)
        {
            bool isLast = length < BlockBytes;
            ReadOnlyMemory<byte> block = buffer.AsMemory(start..length);
            yield return decoder is null
                ? block
                : Encoding.UTF8.GetBytes(characters, 0, decoder.GetChars(block.Span, characters, flush: isLast));
            if (isLast)
            {
                yield break;
            }

            start = 0;
            length = input.ReadAtLeast(buffer, BlockBytes, throwOnEndOfStream: false);
        }
    }

    /// <summary>Requires UTF-8 without zero bytes.</summary>
    /// <exception cref="CommandException">The bytes are not text. The message names the line.</exception>
    internal static void RequireText(ReadOnlySpan<byte> text, int firstLine)
    {
        if (!Utf8.IsValid(text) || text.Contains((byte)0))
        {
            throw new CommandException(
                $"line {firstLine + FindBinary(text)}: the text is not valid UTF-8; save it as UTF-8; nothing was written");
        }
    }

    /// <summary>Returns the variant of UTF-16 with which a text begins, or null for UTF-8, and the length of its BOM.</summary>
    private static (Encoding? Utf16, int MarkLength) DetectEncoding(ReadOnlySpan<byte> start) => start switch
    {
        _ when start.StartsWith("DZS1\0"u8) => throw new CommandException(
            "the input is a backup file, not text; 'doozer help backup' explains how to restore it; nothing was written"),
        [0xef, 0xbb, 0xbf, ..] => (null, 3),
        [0xff, 0xfe, ..] => (Encoding.Unicode, 2),
        [0xfe, 0xff, ..] => (Encoding.BigEndianUnicode, 2),

        // The text starts with an ASCII character, so a zero byte next to it indicates UTF-16 without a BOM.
        [not 0, 0, not 0, ..] => (Encoding.Unicode, 0),
        [0, not 0, ..] => (Encoding.BigEndianUnicode, 0),
        _ => (null, 0),
    };

    /// <summary>Returns the number of lines before the first that is not text.</summary>
    private static int FindBinary(ReadOnlySpan<byte> text)
    {
        int number = 0;
        int end = text.IndexOf(LineFeed);
        while (end >= 0 && Utf8.IsValid(text[..end]) && !text[..end].Contains((byte)0))
        {
            text = text[(end + 1)..];
            number++;
            end = text.IndexOf(LineFeed);
        }

        return number;
    }
}
