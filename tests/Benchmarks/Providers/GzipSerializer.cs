using System.Buffers;
using System.IO.Compression;
using Orleans.Storage;

namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Gives another provider the compression that Doozer's has.</summary>
internal sealed class GzipSerializer(IGrainStorageSerializer inner) : IGrainStorageSerializer
{
    private const int DoozersLevel = 6;

    public static byte[] Compress(ReadOnlySpan<byte> value, int level)
    {
        var windowLog = Math.Clamp(int.Log2(value.Length) + 1, 12, 15);
        using var output = MemoryPool<byte>.Shared.Rent((int)GZipEncoder.GetMaxCompressedLength(value.Length));
        return GZipEncoder.TryCompress(value, output.Memory.Span, out var length, level, windowLog)
            ? output.Memory[..length].ToArray()
            : throw new InvalidOperationException("the compressed value exceeds its stated maximum");
    }

    public BinaryData Serialize<T>(T? input) => new(Compress(inner.Serialize(input), DoozersLevel));

    public T? Deserialize<T>(BinaryData input)
    {
        using var gzip = new GZipStream(input.ToStream(), CompressionMode.Decompress);
        return inner.Deserialize<T>(BinaryData.FromStream(gzip));
    }
}
