using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Orleans.Doozer.Clustering;

/// <summary>Frames over one connection: length (32 bits, little-endian), a byte that marks the register, version, message as JSON.</summary>
internal static class FrameStream
{
    /// <summary>A table of some thousand rows; nothing larger is read, or allocated for.</summary>
    public const int Limit = 4 * 1024 * 1024;

    /// <summary>From a connection that has not yet spoken as one of the cluster. Who proposes a table has asked for promises before.</summary>
    public const int UnknownPeerLimit = 256 * 1024;

    private const byte Mark = 0xD2;
    private const byte Version = 2;
    private const int Chunk = 16 * 1024;

    public static async Task WriteAsync<T>(Stream stream, T message, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        byte[] bytes = [0, 0, 0, 0, Mark, Version, .. JsonSerializer.SerializeToUtf8Bytes(message, type)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - 4);
        await stream.WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The next message; null when the peer closed between frames.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="type">What is expected.</param>
    /// <param name="timeout">How long a message may take from its first bytes on.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <param name="limit">No message is longer.</param>
    /// <param name="large">How many above <see cref="UnknownPeerLimit"/> are read at once; null for any number. Each takes several times its length.</param>
    /// <exception cref="InvalidDataException">It is none of a register, or of one that speaks another version.</exception>
    public static async Task<T?> ReadAsync<T>(
        Stream stream, JsonTypeInfo<T> type, TimeSpan timeout, CancellationToken cancellationToken, int limit = Limit, SemaphoreSlim? large = null)
        where T : class
    {
        var header = new byte[4];
        var read = await stream.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
        if (read < header.Length)
        {
            return null;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length <= 0 || length > limit)
        {
            throw new InvalidDataException($"a frame of {length} bytes; the limit is {limit}");
        }

        // Memory grows with what arrives, not with what was announced, and an announced frame must arrive soon:
        // a peer that promises megabytes and sends nothing costs one small buffer for a moment.
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        if (length <= UnknownPeerLimit || large is null)
        {
            return await ReadAsync(stream, type, length, deadline.Token).ConfigureAwait(false);
        }

        await large.WaitAsync(deadline.Token).ConfigureAwait(false);
        try
        {
            return await ReadAsync(stream, type, length, deadline.Token).ConfigureAwait(false);
        }
        finally
        {
            large.Release();
        }
    }

    public static void Tune(Socket socket) => socket.NoDelay = true;

    private static async Task<T?> ReadAsync<T>(Stream stream, JsonTypeInfo<T> type, int length, CancellationToken cancellationToken)
        where T : class
    {
        var buffer = new ArrayBufferWriter<byte>(Math.Min(length, Chunk));
        while (buffer.WrittenCount < length)
        {
            var room = buffer.GetMemory(1);
            var count = await stream.ReadAsync(room[..Math.Min(room.Length, length - buffer.WrittenCount)], cancellationToken).ConfigureAwait(false);
            if (count == 0)
            {
                return null;
            }

            buffer.Advance(count);
        }

        return Decode(buffer.WrittenSpan, type);
    }

    private static T Decode<T>(ReadOnlySpan<byte> frame, JsonTypeInfo<T> type)
        where T : class => frame switch
        {
            [Mark, Version, .. var json] => JsonText.Read(json, type),
            [Mark, var other, ..] => throw new InvalidDataException(
                $"it speaks version {other} and this program version {Version}: run one version of Doozer on all nodes"),
            _ => throw new InvalidDataException("not a membership register frame"),
        };
}
