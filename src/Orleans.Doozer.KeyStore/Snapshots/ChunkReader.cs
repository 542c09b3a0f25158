using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Reassembles a snapshot's records from its chunks, and verifies each chunk before using it. It holds one chunk and one
/// record, and never allocates for a length before the bytes have arrived.
/// </summary>
internal sealed class ChunkReader(IEnumerator<byte[]> chunks)
{
    private ReadOnlyMemory<byte> _rest;
    private ulong _checksum;
    private int _number;
    private bool _last;

    /// <summary>Reads the next record.</summary>
    public T Read<T>(MessageParser<T> parser)
        where T : IMessage<T>
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(ReadBytes(sizeof(int)).Span);
        Require(length >= 0, "a record has a negative length");
        try
        {
            return parser.ParseFrom(ReadBytes(length).Span);
        }
        catch (InvalidProtocolBufferException problem)
        {
            throw Corrupt($"a record cannot be decoded: {problem.Message}");
        }
    }

    /// <summary>Requires that nothing is left.</summary>
    public void Finish()
    {
        Require(_rest.IsEmpty && _last, "it has more data than its header specifies");
        Require(!chunks.MoveNext(), "there are chunks after the last one");
    }

    public static void Require([DoesNotReturnIf(false)] bool condition, string problem)
    {
        if (!condition)
        {
            throw Corrupt(problem);
        }
    }

    /// <summary>Formats the problem only if the condition is false, because most checks run for each of many records.</summary>
    public static void Require(
        [DoesNotReturnIf(false)] bool condition,
        [InterpolatedStringHandlerArgument(nameof(condition))] ref InvariantReason problem)
    {
        if (!condition)
        {
            throw Corrupt(problem.ToStringAndClear());
        }
    }

    public static InvariantViolationException Corrupt(string problem) => new($"the snapshot cannot be used: {problem}");

    private ReadOnlyMemory<byte> ReadBytes(int length)
    {
        if (length <= _rest.Length)
        {
            var whole = _rest[..length];
            _rest = _rest[length..];
            return whole;
        }

        var parts = new ArrayBufferWriter<byte>();
        while (parts.WrittenCount < length)
        {
            if (_rest.IsEmpty)
            {
                NextChunk();
            }

            var part = _rest[..Math.Min(_rest.Length, length - parts.WrittenCount)];
            parts.Write(part.Span);
            _rest = _rest[part.Length..];
        }

        return parts.WrittenMemory;
    }

    private void NextChunk()
    {
        Require(!_last, "it is truncated within a record");
        Require(chunks.MoveNext(), $"it is truncated after {_number} chunks");
        var problem = ChunkFrame.Check(chunks.Current, _number, _checksum, out _checksum, out _last);
        if (problem is not null)
        {
            throw Corrupt($"chunk {_number} {problem}");
        }

        _rest = chunks.Current.AsMemory(ChunkFrame.HeaderBytes);
        _number++;
    }
}
