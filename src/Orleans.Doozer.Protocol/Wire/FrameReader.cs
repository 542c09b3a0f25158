using System.Buffers.Binary;
using System.Diagnostics;
using Google.Protobuf;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>Splits a byte stream into responses. Each is a 4-byte big-endian length followed by a protobuf message.</summary>
internal sealed class FrameReader(Stream stream, ServerAddress address)
{
    /// <summary>The maximum response size. Values are limited to 1 MiB, so a peer that announces more is not a node.</summary>
    internal const int FrameBytesMax = 64 * 1024 * 1024;

    private const int HeaderBytes = 4;

    private byte[] buffer = new byte[16 * 1024];
    private int start;
    private int end;
    private long received;
    private long receivedAt;

    /// <summary>Gets the total number of bytes received, including those of incomplete responses.</summary>
    internal long BytesReceived => Volatile.Read(ref received);

    /// <summary>Gets the size of the response that is being received, or 0 between responses.</summary>
    internal int IncomingFrameBytes { get; private set; }

    /// <summary>Gets when bytes were last received, as a <see cref="Stopwatch.GetTimestamp"/> value.</summary>
    internal long ReceivedAt => Volatile.Read(ref receivedAt);

    /// <summary>Reads the next response, or returns null at the end of the stream.</summary>
    internal async ValueTask<Response?> ReadAsync(CancellationToken cancellationToken)
    {
        if (!await FillAsync(HeaderBytes, cancellationToken).ConfigureAwait(false))
        {
            return null;
        }

        int length = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(start, HeaderBytes));
        if (length is < 0 or > FrameBytesMax)
        {
            throw new WireProtocolException(address, $"it announced a response of {(uint)length} bytes");
        }

        IncomingFrameBytes = length;
        if (!await FillAsync(HeaderBytes + length, cancellationToken).ConfigureAwait(false))
        {
            return null;
        }

        IncomingFrameBytes = 0;
        Response response = Decode(buffer.AsSpan(start + HeaderBytes, length));
        start += HeaderBytes + length;
        return response;
    }

    private Response Decode(ReadOnlySpan<byte> frame)
    {
        try
        {
            return Response.Parser.ParseFrom(frame);
        }
        catch (InvalidProtocolBufferException)
        {
            throw new WireProtocolException(address, "its response cannot be decoded");
        }
    }

    // The announced size is not trusted, so the buffer doubles only as bytes arrive.
    private async ValueTask<bool> FillAsync(int needed, CancellationToken cancellationToken)
    {
        while (end - start < needed)
        {
            if (start > 0)
            {
                Buffer.BlockCopy(buffer, start, buffer, 0, end - start);
                end -= start;
                start = 0;
            }

            if (end == buffer.Length)
            {
                Array.Resize(ref buffer, buffer.Length * 2);
            }

            int count = await stream.ReadAsync(buffer.AsMemory(end), cancellationToken).ConfigureAwait(false);
            if (count == 0)
            {
                return false;
            }

            end += count;
            Volatile.Write(ref received, received + count);
            Volatile.Write(ref receivedAt, Stopwatch.GetTimestamp());
        }

        return true;
    }
}
