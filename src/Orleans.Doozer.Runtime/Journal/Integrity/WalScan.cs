using System.Buffers.Binary;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>What a write-ahead log (WAL) holds after its last readable frame.</summary>
internal enum WalState
{
    /// <summary>Nothing, or frames from before the WAL restarted.</summary>
    Intact,

    /// <summary>Parts of one commit, as a crash leaves them.</summary>
    Torn,

    /// <summary>A commit that was synced.</summary>
    Damaged,
}

/// <summary>
/// Tells a damaged WAL from a torn one. SQLite does not: it discards everything from the first bad frame on. The format is in
/// section 4 of https://sqlite.org/fileformat2.html.
/// </summary>
/// <remarks>
/// A frame's checksum continues the one stored in its predecessor, so frames after a bad one can still be verified. Each commit
/// is synced before the next begins. A frame that follows a commit therefore proves that all earlier frames were durable.
/// </remarks>
internal static class WalScan
{
    public const int HeaderBytes = 32;
    public const int FrameBytes = FrameHeaderBytes + 4096;
    private const int FrameHeaderBytes = 24;
    private const uint LittleEndianMagic = 0x377F0682;
    private const uint BigEndianMagic = 0x377F0683;

    /// <summary>Scans a WAL that no process writes.</summary>
    public static WalState Run(Stream wal)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        if (!TryRead(wal, header))
        {
            return WalState.Intact;
        }

        var magic = BinaryPrimitives.ReadUInt32BigEndian(header);
        var isBigEndian = magic == BigEndianMagic;
        var checksum = BinaryPrimitives.ReadUInt64BigEndian(header[24..]);
        if (magic is LittleEndianMagic or BigEndianMagic && Checksum(header[..24], 0, isBigEndian) == checksum)
        {
            return Classify(ReadFrames(wal, checksum, isBigEndian), salts: BinaryPrimitives.ReadUInt64BigEndian(header[16..]));
        }

        // SQLite syncs the header before it writes the first frame.
        var hasFrames = ReadFrames(wal, checksum, !BitConverter.IsLittleEndian).Any(frame => frame.IsValid);
        return hasFrames ? WalState.Damaged : WalState.Intact;
    }

    private static WalState Classify(IEnumerable<Frame> frames, ulong salts)
    {
        var state = WalState.Intact;
        var isAfterBadFrame = false;
        var isAfterLostCommit = false;
        foreach (var frame in frames)
        {
            if (frame.Salts != salts)
            {
                isAfterBadFrame = true;
            }
            else if (!frame.IsValid)
            {
                isAfterBadFrame = true;
                state = WalState.Torn;
            }
            else if (isAfterLostCommit)
            {
                return WalState.Damaged;
            }
            else
            {
                isAfterLostCommit = isAfterBadFrame && frame.IsCommit;
                state = frame.IsCommit && !isAfterBadFrame ? WalState.Intact : WalState.Torn;
            }
        }

        return state;
    }

    private static IEnumerable<Frame> ReadFrames(Stream wal, ulong previous, bool isBigEndian)
    {
        var bytes = new byte[FrameBytes];
        while (TryRead(wal, bytes))
        {
            var ofHeader = Checksum(bytes.AsSpan(0, 8), previous, isBigEndian);
            var expected = Checksum(bytes.AsSpan(FrameHeaderBytes), ofHeader, isBigEndian);
            var stored = BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(16));
            var page = BinaryPrimitives.ReadUInt32BigEndian(bytes);
            previous = stored;

            // The zeros of a preallocated WAL have a correct checksum, but no page has the number 0.
            yield return new(
                Salts: BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(8)),
                IsValid: page != 0 && stored == expected,
                IsCommit: BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(4)) != 0);
        }
    }

    private static bool TryRead(Stream wal, Span<byte> bytes) =>
        wal.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) == bytes.Length;

    private static ulong Checksum(ReadOnlySpan<byte> bytes, ulong previous, bool isBigEndian)
    {
        var first = (uint)(previous >> 32);
        var second = (uint)previous;
        for (var at = 0; at < bytes.Length; at += 8)
        {
            first += ReadWord(bytes[at..], isBigEndian) + second;
            second += ReadWord(bytes[(at + 4)..], isBigEndian) + first;
        }

        return ((ulong)first << 32) | second;
    }

    private static uint ReadWord(ReadOnlySpan<byte> bytes, bool isBigEndian) =>
        isBigEndian ? BinaryPrimitives.ReadUInt32BigEndian(bytes) : BinaryPrimitives.ReadUInt32LittleEndian(bytes);

    private readonly record struct Frame(ulong Salts, bool IsValid, bool IsCommit);
}
