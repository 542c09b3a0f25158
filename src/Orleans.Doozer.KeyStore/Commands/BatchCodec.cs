using System.Buffers.Binary;
using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Encodes a slot's batch: a sequence of encoded commands, each prefixed with its length (4 bytes, little endian). The leader
/// copies each command once and does not re-encode it. Since <see cref="StoreFormat.Stamps"/>, the batch starts with the
/// leader's time, marked by the impossible length -1.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class BatchCodec
{
    private const int LengthBytes = sizeof(int);
    private const int TimeMarker = -1;
    private const int TimeBytes = LengthBytes + sizeof(long);

    /// <summary>The batch without commands: no bytes.</summary>
    public static byte[] Empty { get; } = [];

    /// <summary>
    /// Concatenates encoded commands. <paramref name="timeMs"/> is the leader's wall clock in Unix milliseconds, or 0 for none.
    /// </summary>
    public static byte[] Encode(IReadOnlyList<byte[]> commands, long timeMs = 0)
    {
        var length = 0;
        for (var i = 0; i < commands.Count; i++)
        {
            length = checked(length + LengthBytes + commands[i].Length);
        }

        if (length == 0)
        {
            return Empty;
        }

        var batch = new byte[checked(length + (timeMs > 0 ? TimeBytes : 0))];
        var rest = batch.AsSpan();
        if (timeMs > 0)
        {
            BinaryPrimitives.WriteInt32LittleEndian(rest, TimeMarker);
            BinaryPrimitives.WriteInt64LittleEndian(rest[LengthBytes..], timeMs);
            rest = rest[TimeBytes..];
        }

        for (var i = 0; i < commands.Count; i++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(rest, commands[i].Length);
            commands[i].CopyTo(rest[LengthBytes..]);
            rest = rest[(LengthBytes + commands[i].Length)..];
        }

        return batch;
    }

    /// <summary>The time that the leader put into a batch, in milliseconds since 1970; 0 for none.</summary>
    public static long TimeOf(ReadOnlySpan<byte> batch) =>
        batch.Length >= TimeBytes && BinaryPrimitives.ReadInt32LittleEndian(batch) == TimeMarker
            ? BinaryPrimitives.ReadInt64LittleEndian(batch[LengthBytes..])
            : 0;

    /// <summary>Splits a batch from the log into commands without copying them.</summary>
    /// <exception cref="InvariantViolationException">A length or the timestamp is invalid.</exception>
    public static IReadOnlyList<ReadOnlyMemory<byte>> Decode(ReadOnlyMemory<byte> batch, int newest = StoreFormat.Newest) =>
        TryDecode(batch, newest) ?? throw new InvariantViolationException(
            "a batch in the log cannot be decoded: it has an invalid length or timestamp");

    /// <summary>Splits a batch that is not in the log yet, or returns null if it cannot be decoded.</summary>
    public static ReadOnlyMemory<byte>[]? TryDecode(ReadOnlyMemory<byte> batch, int newest = StoreFormat.Newest)
    {
        var timeMs = TimeOf(batch.Span);
        if (timeMs != 0)
        {
            if (newest < StoreFormat.Stamps || timeMs is < 0 or > StoreTime.MaxMs || batch.Length == TimeBytes)
            {
                return null;
            }

            batch = batch[TimeBytes..];
        }

        var count = 0;
        for (var rest = batch; !rest.IsEmpty; count++)
        {
            var length = FirstLength(rest.Span);
            if (length < 0)
            {
                return null;
            }

            rest = rest[(LengthBytes + length)..];
        }

        var commands = new ReadOnlyMemory<byte>[count];
        for (var i = 0; i < commands.Length; i++)
        {
            commands[i] = batch.Slice(LengthBytes, FirstLength(batch.Span));
            batch = batch[(LengthBytes + commands[i].Length)..];
        }

        return commands;
    }

    private static int FirstLength(ReadOnlySpan<byte> batch)
    {
        var length = batch.Length < LengthBytes ? -1 : BinaryPrimitives.ReadInt32LittleEndian(batch);
        return length <= batch.Length - LengthBytes ? length : -1;
    }
}
