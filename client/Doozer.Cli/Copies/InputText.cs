using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Reads input text, which is UTF-8 unless a byte order mark (BOM) specifies another encoding.</summary>
internal static class InputText
{
    private const int BlockCharacters = 16 * 1024;

    // An exception from the decoder has no position in the input. Invalid bytes therefore become the noncharacter U+FFFF, which
    // RequireText rejects with its line.
    private static readonly Encoding Utf8 =
        Encoding.GetEncoding("utf-8", EncoderFallback.ReplacementFallback, new DecoderReplacementFallback("\uffff"));

    /// <summary>Converts the text to UTF-8 without a BOM.</summary>
    /// <exception cref="CommandException">The input is not text. The message names the line.</exception>
    internal static ReadOnlyMemory<byte> Read(ReadOnlyMemory<byte> input)
    {
        ArraySegment<byte> bytes = MemoryMarshal.TryGetArray(input, out ArraySegment<byte> array) ? array : input.ToArray();
        using var stream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count);
        var text = new ArrayBufferWriter<byte>(input.Length + 1);
        foreach (ReadOnlyMemory<byte> block in ReadBlocks(stream))
        {
            text.Write(block.Span);
        }

        RequireText(text.WrittenSpan, firstLine: 1);
        return text.WrittenMemory;
    }

    /// <summary>Reads a stream as UTF-8 without a BOM. A block is valid until the next is read.</summary>
    /// <exception cref="CommandException">The input is a backup.</exception>
    internal static IEnumerable<ReadOnlyMemory<byte>> ReadBlocks(Stream input)
    {
        using var reader = new StreamReader(input, Utf8, detectEncodingFromByteOrderMarks: true, BlockCharacters, leaveOpen: true);
        char[] characters = new char[BlockCharacters];
        byte[] block = new byte[Utf8.GetMaxByteCount(BlockCharacters)];
        Encoder encoder = Utf8.GetEncoder();
        int length = reader.ReadBlock(characters);
        if (characters.AsSpan(0, length).StartsWith("DZS1\0", StringComparison.Ordinal))
        {
            throw new CommandException(
                "the input is a backup file, not text; 'doozer help backup' explains how to restore it; nothing was written");
        }

        for (; length > 0; length = reader.ReadBlock(characters))
        {
            if (reader.CurrentEncoding.CodePage != Utf8.CodePage)
            {
                // The encoding that the reader has detected has the default fallback.
                characters.AsSpan(0, length).Replace('\ufffd', '\uffff');
            }

            yield return block.AsMemory(0, encoder.GetBytes(characters.AsSpan(0, length), block, flush: false));
        }
    }

    /// <summary>Requires that a part of the decoded input had no zero bytes, no invalid ones and no further BOM.</summary>
    /// <exception cref="CommandException">The bytes are not text. The message names the line.</exception>
    internal static void RequireText(ReadOnlySpan<byte> text, int firstLine)
    {
        ReadOnlySpan<byte> valid = TakeBefore(TakeBefore(text, "\0"u8), "\uffff"u8);
        if (valid.Length < text.Length)
        {
            int line = firstLine + valid.Count((byte)'\n');
            throw new CommandException(
                $"line {line}: the text is not valid UTF-8 or UTF-16; correct it, and save it as UTF-8; nothing was written");
        }

        int before = text.IndexOf("\n\ufeff"u8);
        if (before >= 0 || text.StartsWith("\ufeff"u8))
        {
            int line = firstLine + text[..(before + 1)].Count((byte)'\n');
            throw new CommandException(
                $"line {line}: the line starts with an invisible byte order mark, as when files are concatenated; remove it; "
                + "nothing was written");
        }
    }

    /// <summary>Rejects a whole input whose lines end with CR alone, because it would be read as one line.</summary>
    internal static void RequireLineFeeds(ReadOnlySpan<byte> text)
    {
        if (!text.Contains((byte)'\n') && text.TrimEnd((byte)'\r').Contains((byte)'\r'))
        {
            throw new CommandException("line 1: the lines end with CR alone; save them with LF or CRLF; nothing was written");
        }
    }

    private static ReadOnlySpan<byte> TakeBefore(ReadOnlySpan<byte> text, ReadOnlySpan<byte> end)
    {
        int index = text.IndexOf(end);
        return index < 0 ? text : text[..index];
    }
}
