using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Reads and writes membership register frames: a 32-bit little-endian length, a marker byte, a version byte and a JSON message.
/// </summary>
internal static class FrameStream
{
    /// <summary>The maximum frame size in bytes, enough for a table of several thousand rows.</summary>
    public const int MaxFrameBytes = 4 * 1024 * 1024;

    /// <summary>
    /// The maximum frame size for a peer that has not yet identified itself as a member. A proposer always requests promises
    /// before it sends a table.
    /// </summary>
    public const int MaxUnknownPeerFrameBytes = 256 * 1024;

    private const byte Marker = 0xD2;
    private const byte Version = 2;
    private const int InitialBufferBytes = 16 * 1024;

    public static async Task WriteAsync<T>(Stream stream, T message, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        byte[] bytes = [0, 0, 0, 0, Marker, Version, .. JsonSerializer.SerializeToUtf8Bytes(message, type)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - 4);
        await stream.WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the next message, or returns null if the peer closed the connection.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="type">The expected message type.</param>
    /// <param name="timeout">The time allowed for the rest of a frame once its header has arrived.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <param name="limit">The maximum frame size in bytes.</param>
    /// <param name="largeFrameLimiter">
    /// Limits concurrent reads of frames above <see cref="MaxUnknownPeerFrameBytes"/>, each of which needs several times
    /// its length in memory. Null means no limit.
    /// </param>
    /// <exception cref="InvalidDataException">The data is not a register frame, or has another version.</exception>
    public static async Task<T?> ReadAsync<T>(
        Stream stream, JsonTypeInfo<T> type, TimeSpan timeout, CancellationToken cancellationToken, int limit = MaxFrameBytes,
        SemaphoreSlim? largeFrameLimiter = null)
        where T : class
    {
        var header = new byte[4];
        var read = await stream.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, cancellationToken)
            .ConfigureAwait(false);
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
        if (length <= MaxUnknownPeerFrameBytes || largeFrameLimiter is null)
        {
            return await ReadAsync(stream, type, length, deadline.Token).ConfigureAwait(false);
        }

        await largeFrameLimiter.WaitAsync(deadline.Token).ConfigureAwait(false);
        try
        {
            return await ReadAsync(stream, type, length, deadline.Token).ConfigureAwait(false);
        }
        finally
        {
            largeFrameLimiter.Release();
        }
    }

    public static void ConfigureSocket(Socket socket) => socket.NoDelay = true;

    private static async Task<T?> ReadAsync<T>(
        Stream stream, JsonTypeInfo<T> type, int length, CancellationToken cancellationToken)
        where T : class
    {
        var buffer = new ArrayBufferWriter<byte>(Math.Min(length, InitialBufferBytes));
        while (buffer.WrittenCount < length)
        {
            var free = buffer.GetMemory(1);
            var wanted = Math.Min(free.Length, length - buffer.WrittenCount);
            var count = await stream.ReadAsync(free[..wanted], cancellationToken).ConfigureAwait(false);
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
            [Marker, Version, .. var json] => JsonText.Read(json, type),
            [Marker, var other, ..] => throw new InvalidDataException(
                $"it speaks version {other} and this program version {Version}: run one version of Doozer on all nodes"),
            _ => throw new InvalidDataException("not a membership register frame"),
        };
}
