using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;

namespace Orleans.Doozer;

/// <summary>Reads and writes compressed values, which consist of a prefix and one gzip member.</summary>
internal static class Gzip
{
    /// <summary>The maximum size of a value before its compression.</summary>
    public const int MaxPlainBytes = 16 << 20;

    // Compressing a smaller value of Orleans' JSON saves next to nothing; see tests/Benchmarks/README.md.
    private const int MinBytes = 256;
    private const int HeaderBytes = 10;
    private const int TrailerBytes = 8;

    // Level 1 builds no Huffman tables, which take most of the time for a small value, also when it is read.
    // tests/Benchmarks/README.md compares the levels.
    private const int SmallBytes = 2048;
    private const int SmallLevel = 1;
    private const int LargeLevel = 6;
    private const int MinWindowLog = 12;
    private const int MaxWindowLog = 15;

    public static ReadOnlySpan<byte> Prefix => "doozer:gzip:"u8;

    /// <summary>
    /// Estimates whether a value has too few repetitions to be worth compressing, as random IDs and an image in Base64 do. It
    /// examines samples from all parts of the value, because even starting gzip is slow for a small one.
    /// </summary>
    public static bool SeemsDense(ReadOnlySpan<byte> value)
    {
        const int SampleBytes = 1024;
        const int MaxSamples = 8;

        var samples = Math.Clamp(value.Length / SampleBytes, 1, MaxSamples);
        var partBytes = value.Length / samples;
        var length = Math.Min(partBytes, SampleBytes);
        for (var part = 0; part < samples; part++)
        {
            var start = (part * partBytes) + ((partBytes - length) / 2);
            if (HasRepetitions(value.Slice(start, length)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Compresses a value, unless it is tiny or does not shrink.</summary>
    public static ReadOnlyMemory<byte> CompressIfSmaller(ReadOnlyMemory<byte> value)
    {
        if (value.Length < MinBytes)
        {
            return value;
        }

        var compressed = Compress(value.Span);
        return compressed.Length < value.Length ? compressed : value;
    }

    public static byte[] Compress(ReadOnlySpan<byte> value)
    {
        var level = value.Length < SmallBytes ? SmallLevel : LargeLevel;

        // A window that is larger than the value finds nothing more, and takes longer to set up.
        var windowLog = Math.Clamp(int.Log2(value.Length) + 1, MinWindowLog, MaxWindowLog);
        using var rented = MemoryPool<byte>.Shared.Rent((int)GZipEncoder.GetMaxCompressedLength(value.Length));
        var output = rented.Memory.Span;
        if (!GZipEncoder.TryCompress(value, output, out var length, level, windowLog))
        {
            throw new InvalidOperationException($"the compressed form of {value.Length} bytes exceeds its stated maximum");
        }

        return [.. Prefix, .. output[..length]];
    }

    /// <summary>Decompresses a value. It inflates no more than the length that the value's trailer declares.</summary>
    /// <exception cref="FormatException">The value is damaged, or exceeds the limit.</exception>
    public static byte[] Decompress(ReadOnlySpan<byte> value, int maxBytes)
    {
        var member = value[Prefix.Length..];
        if (member.Length <= HeaderBytes + TrailerBytes)
        {
            throw Damaged(maxBytes);
        }

        var checksum = BinaryPrimitives.ReadUInt32LittleEndian(member[^TrailerBytes..]);
        var length = BinaryPrimitives.ReadUInt32LittleEndian(member[^sizeof(uint)..]);
        if (length > maxBytes)
        {
            throw Damaged(maxBytes);
        }

        // GZipStream reports no error if its input ends early, so the checksum is compared here.
        var plain = new byte[length];
        if (!TryInflateExactly(member, plain) || Crc32.HashToUInt32(plain) != checksum)
        {
            throw Damaged(maxBytes);
        }

        return plain;
    }

    /// <summary>Determines whether many sequences of four bytes occur more than once.</summary>
    private static bool HasRepetitions(ReadOnlySpan<byte> sample)
    {
        const int HashBits = 10;
        const uint GoldenRatio = 2654435761;

        var minRepeats = sample.Length / 16;
        Span<uint> seen = stackalloc uint[1 << HashBits];
        var repeats = 0;
        for (; sample.Length >= sizeof(uint); sample = sample[1..])
        {
            var sequence = BinaryPrimitives.ReadUInt32LittleEndian(sample);
            ref var slot = ref seen[(int)(unchecked(sequence * GoldenRatio) >> (32 - HashBits))];
            if (slot == sequence)
            {
                repeats++;
            }

            slot = sequence;
        }

        return repeats >= minRepeats;
    }

    private static bool TryInflateExactly(ReadOnlySpan<byte> member, Span<byte> plain)
    {
        using var gzip = new GZipStream(new MemoryStream(member.ToArray()), CompressionMode.Decompress);
        try
        {
            gzip.ReadExactly(plain);
            return gzip.ReadByte() < 0;
        }
        catch (Exception exception) when (exception is InvalidDataException or IOException)
        {
            return false;
        }
    }

    // The last bytes of a truncated value look like a huge length, so the causes cannot be told apart.
    private static FormatException Damaged(int maxBytes) => new(
        $"its compressed data is truncated or damaged, or inflates to more than {maxBytes >> 20} MiB; "
        + "roll the file back, or write it again");
}
