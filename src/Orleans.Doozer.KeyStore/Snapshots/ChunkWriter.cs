using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;

namespace Orleans.Doozer.KeyStore;

/// <summary>Splits a sequence of length-prefixed records into chunks. A record may span several chunks.</summary>
internal sealed class ChunkWriter(int chunkBytes)
{
    private readonly Queue<byte[]> _full = new();
    private byte[] _chunk = new byte[chunkBytes];
    private byte[] _record = [];
    private int _filled = ChunkFrame.HeaderBytes;
    private int _number;
    private ulong _checksum;

    /// <summary>Adds a record. The caller should take the chunks that it filled before adding the next.</summary>
    public void Add(IMessage record)
    {
        var length = sizeof(int) + record.CalculateSize();
        if (length <= _chunk.Length - _filled)
        {
            Write(record, _chunk.AsSpan(_filled, length));
            _filled += length;
            return;
        }

        _record = _record.Length < length ? new byte[length] : _record;
        var rest = _record.AsSpan(0, length);
        Write(record, rest);
        while (!rest.IsEmpty)
        {
            // A full chunk is emitted only when there is more to write, so that the last one can be marked.
            if (_filled == _chunk.Length)
            {
                _full.Enqueue(Take(last: false));
            }

            var part = rest[..Math.Min(rest.Length, _chunk.Length - _filled)];
            part.CopyTo(_chunk.AsSpan(_filled));
            _filled += part.Length;
            rest = rest[part.Length..];
        }
    }

    /// <summary>The next chunk that is full.</summary>
    public bool TryTake([NotNullWhen(true)] out byte[]? chunk) => _full.TryDequeue(out chunk);

    /// <summary>The last chunk.</summary>
    public byte[] Finish() => Take(last: true);

    private static void Write(IMessage record, Span<byte> target)
    {
        BinaryPrimitives.WriteInt32LittleEndian(target, target.Length - sizeof(int));
        record.WriteTo(target[sizeof(int)..]);
    }

    private byte[] Take(bool last)
    {
        var chunk = _filled == _chunk.Length ? _chunk : _chunk[.._filled];
        _checksum = ChunkFrame.Seal(chunk, _number++, last, _checksum);
        _chunk = last ? [] : GC.AllocateUninitializedArray<byte>(_chunk.Length);
        _filled = ChunkFrame.HeaderBytes;
        return chunk;
    }
}
