using System.Buffers.Binary;
using System.IO.Hashing;

namespace Orleans.Doozer;

/// <summary>
/// Frames each chunk of a snapshot with the format, the chunk number, a last-chunk flag and a checksum. The checksum covers these
/// fields, the content and the previous checksum, so the last one covers the whole snapshot and a foreign chunk is detected.
/// </summary>
internal static class ChunkFrame
{
    /// <summary>The size of the header that precedes the content.</summary>
    public const int HeaderBytes = 17;

    private const uint Format = 0x31535A44;     // "DZS1"
    private const int NumberOffset = 4;
    private const int LastFlagOffset = 8;
    private const int ChecksumOffset = 9;

    /// <summary>Writes the header of a chunk whose content is already in place.</summary>
    /// <returns>The chunk's checksum.</returns>
    public static ulong Seal(Span<byte> chunk, int number, bool last, ulong previous)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(chunk, Format);
        BinaryPrimitives.WriteInt32LittleEndian(chunk[NumberOffset..], number);
        chunk[LastFlagOffset] = last ? (byte)1 : (byte)0;
        var checksum = ComputeChecksum(chunk, previous);
        BinaryPrimitives.WriteUInt64LittleEndian(chunk[ChecksumOffset..], checksum);
        return checksum;
    }

    /// <summary>Describes what is wrong with a chunk, or returns null if it is valid.</summary>
    public static string? Check(ReadOnlySpan<byte> chunk, int number, ulong previous, out ulong checksum, out bool last)
    {
        (checksum, last) = (0, false);
        if (chunk.Length < HeaderBytes || BinaryPrimitives.ReadUInt32LittleEndian(chunk) != Format)
        {
            return "is not in a snapshot format that this version reads";
        }

        var found = BinaryPrimitives.ReadInt32LittleEndian(chunk[NumberOffset..]);
        if (found != number)
        {
            return $"is out of order: it has the number {found}";
        }

        checksum = BinaryPrimitives.ReadUInt64LittleEndian(chunk[ChecksumOffset..]);
        last = chunk[LastFlagOffset] == 1;
        return checksum == ComputeChecksum(chunk, previous) ? null : "is damaged, or belongs to another snapshot: its checksum is wrong";
    }

    private static ulong ComputeChecksum(ReadOnlySpan<byte> chunk, ulong previous)
    {
        Span<byte> before = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(before, previous);
        var hasher = new XxHash3();
        hasher.Append(before);
        hasher.Append(chunk[..ChecksumOffset]);
        hasher.Append(chunk[HeaderBytes..]);
        return hasher.GetCurrentHashAsUInt64();
    }
}
