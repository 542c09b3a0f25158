using System.Text;
using System.Text.Unicode;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Normalizes input text, which may have a byte order mark (BOM), UTF-16 encoding or other line endings.</summary>
internal static class InputText
{
    private const byte LineFeed = (byte)'\n';
    private const byte CarriageReturn = (byte)'\r';

    /// <summary>Converts the text to UTF-8 without a BOM. Lines are then terminated by LF or CRLF.</summary>
    /// <exception cref="CommandException">The input is not text. The message names the line.</exception>
    internal static ReadOnlyMemory<byte> Read(ReadOnlyMemory<byte> input)
    {
        if (input.Span.StartsWith("DZS1\0"u8))
        {
            throw new CommandException(
                "the input is a backup file, not text; 'doozer help backup' explains how to restore it; nothing was written");
        }

        ReadOnlyMemory<byte> text = ToUtf8(input);
        if (!Utf8.IsValid(text.Span) || text.Span.Contains((byte)0))
        {
            throw new CommandException(
                $"line {FindBinary(text.Span)}: the text is not valid UTF-8; save it as UTF-8; nothing was written");
        }

        if (!text.Span.Contains(CarriageReturn) || text.Span.Contains(LineFeed))
        {
            return text;
        }

        byte[] lines = text.ToArray();
        lines.AsSpan().Replace(CarriageReturn, LineFeed);
        return lines;
    }

    /// <summary>
    /// Returns a warning for the first value with a trailing space, or null if there is none. Such a space is invisible in an
    /// editor, and 'dump' writes it as \x20.
    /// </summary>
    internal static string? DescribeTrailingSpace(ReadOnlyMemory<byte> input)
    {
        ReadOnlySpan<byte> text = Read(input).Span;
        int number = 0;
        foreach (Range range in text.Split(LineFeed))
        {
            number++;
            ReadOnlySpan<byte> line = text[range].TrimEnd(CarriageReturn).TrimStart(" \t"u8);
            if (line is [not (byte)'#', .., (byte)' ' or (byte)'\t'] && line.TrimEnd(" \t"u8).Contains((byte)' '))
            {
                return $"doozer: line {number} ends in a space, which becomes part of its value";
            }
        }

        return null;
    }

    // The text starts with an ASCII character, so a zero byte next to it indicates UTF-16 without a BOM.
    private static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> input) => input.Span switch
    {
        [0xef, 0xbb, 0xbf, ..] => input[3..],
        [0xff, 0xfe, ..] => Convert(Encoding.Unicode, input[2..]),
        [0xfe, 0xff, ..] => Convert(Encoding.BigEndianUnicode, input[2..]),
        [not 0, 0, not 0, ..] => Convert(Encoding.Unicode, input),
        [0, not 0, ..] => Convert(Encoding.BigEndianUnicode, input),
        _ => input,
    };

    private static byte[] Convert(Encoding encoding, ReadOnlyMemory<byte> text) =>
        Encoding.Convert(encoding, Encoding.UTF8, text.ToArray());

    private static int FindBinary(ReadOnlySpan<byte> text)
    {
        int number = 1;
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
