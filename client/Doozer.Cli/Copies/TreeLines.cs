using System.Buffers;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Splits the input of <c>doozer load</c> into lines while it arrives, and stops reading at an overlong line.</summary>
internal static class TreeLines
{
    /// <summary>The limit of a line, without the extra bytes of its escapes. No larger file can be sent to a node.</summary>
    internal const int LineBytesMax = FrameReader.FrameBytesMax;

    // The longest escape, \xff, has four bytes.
    private const int EscapeBytes = 4;

    /// <summary>Enumerates the lines as UTF-8, each with its LF if it has one. A line is valid until the next is read.</summary>
    /// <exception cref="CommandException">A line exceeds the limit, or is not text.</exception>
    internal static IEnumerable<ReadOnlyMemory<byte>> Read(Stream input)
    {
        var line = new ArrayBufferWriter<byte>();
        int number = 1;
        int escapes = 0;
        foreach (ReadOnlyMemory<byte> part in InputText.ReadBlocks(input).SelectMany(Split))
        {
            escapes += part.Span.Count((byte)'\\');
            RequireWithinLimit(number, line.WrittenCount + part.Length, escapes);
            line.Write(part.Span);
            if (part.Span[^1] == '\n')
            {
                InputText.RequireText(line.WrittenSpan, number);
                yield return line.WrittenMemory;
                line.ResetWrittenCount();
                number++;
                escapes = 0;
            }
        }

        InputText.RequireText(line.WrittenSpan, number);
        if (number == 1)
        {
            InputText.RequireLineFeeds(line.WrittenSpan);
        }

        if (line.WrittenCount > 0)
        {
            yield return line.WrittenMemory;
        }
    }

    private static void RequireWithinLimit(int number, int lineBytes, int escapes)
    {
        int escapeBytes = Math.Min(escapes, lineBytes / EscapeBytes) * (EscapeBytes - 1);
        if (lineBytes - escapeBytes > LineBytesMax)
        {
            throw TreeText.Reject(number, $"the line is longer than the limit of {LineBytesMax >> 20} MiB; store a smaller value");
        }
    }

    /// <summary>Splits a text after each LF.</summary>
    private static IEnumerable<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> text)
    {
        while (!text.IsEmpty)
        {
            int end = text.Span.IndexOf((byte)'\n');
            int length = end < 0 ? text.Length : end + 1;
            yield return text[..length];
            text = text[length..];
        }
    }
}
