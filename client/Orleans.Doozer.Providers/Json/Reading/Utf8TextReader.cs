using System.Text;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Decodes UTF-8 into the caller's buffer, without a copy of the whole text.</summary>
internal sealed class Utf8TextReader(ReadOnlyMemory<byte> bytes) : TextReader
{
    private ReadOnlyMemory<byte> _rest = bytes;
    private char? _lowSurrogate;

    public override int Read(char[] buffer, int index, int count)
    {
        if (count == 0)
        {
            return 0;
        }

        if (_lowSurrogate is { } low)
        {
            _lowSurrogate = null;
            buffer[index] = low;
            return 1;
        }

        System.Text.Unicode.Utf8.ToUtf16(_rest.Span, buffer.AsSpan(index, count), out var read, out var written);
        if (written == 0 && !_rest.IsEmpty)
        {
            // The buffer has room for only half of a surrogate pair, and zero would mean the end of the text.
            Rune.DecodeFromUtf8(_rest.Span, out var rune, out read);
            var pair = rune.ToString();
            buffer[index] = pair[0];
            _lowSurrogate = pair[1];
            written = 1;
        }

        _rest = _rest[read..];
        return written;
    }
}
