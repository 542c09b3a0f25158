using System.Buffers;
using System.Buffers.Binary;

namespace Orleans.Doozer.Gateway.Protocol;

/// <summary>The result of <see cref="FrameReader.TryRead"/>.</summary>
internal enum FrameStatus
{
    /// <summary>The frame has not fully arrived.</summary>
    Incomplete,

    /// <summary>A whole frame was read.</summary>
    Complete,

    /// <summary>The length is negative or above the limit. Reading must stop: the start of the next frame is unknown.</summary>
    BadLength,
}

/// <summary>Reads Doozer frames: a four-byte big-endian length followed by that many bytes of protobuf.</summary>
internal static class FrameReader
{
    /// <summary>The size of the length prefix.</summary>
    public const int HeaderBytes = sizeof(int);

    // The first two bytes of every TLS handshake.
    private const int Handshake = 0x1603;

    /// <summary>Returns the error message for an invalid length.</summary>
    public static string DescribeLength(int length, int limit) => length >> 16 == Handshake
        ? "the client has a secret or certificate, and this node has none; "
            + "to join the client's cluster, start this node with that secret and -a"
        : $"a frame has the length {length}; the limit is {limit} bytes";

    /// <summary>Takes the next frame from the front of a buffer. The length is validated as soon as it arrives, before the frame
    /// is awaited or buffered.</summary>
    /// <param name="buffer">The received bytes; advanced past the frame if it is complete.</param>
    /// <param name="limit">The maximum length.</param>
    /// <param name="frame">The frame's bytes, as a slice of the buffer.</param>
    /// <param name="length">The length in the prefix.</param>
    public static FrameStatus TryRead(
        ref ReadOnlySequence<byte> buffer, int limit, out ReadOnlySequence<byte> frame, out int length)
    {
        frame = default;
        length = 0;
        if (buffer.Length < HeaderBytes)
        {
            return FrameStatus.Incomplete;
        }

        Span<byte> header = stackalloc byte[HeaderBytes];
        buffer.Slice(0, HeaderBytes).CopyTo(header);
        length = BinaryPrimitives.ReadInt32BigEndian(header);
        if (length < 0 || length > limit)
        {
            return FrameStatus.BadLength;
        }

        if (buffer.Length - HeaderBytes < length)
        {
            return FrameStatus.Incomplete;
        }

        frame = buffer.Slice(HeaderBytes, length);
        buffer = buffer.Slice(frame.End);
        return FrameStatus.Complete;
    }
}
