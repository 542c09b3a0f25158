using System.IO.Compression;
using Orleans.Storage;

namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Gives another provider the compression that Doozer's has.</summary>
internal sealed class GzipSerializer(IGrainStorageSerializer inner) : IGrainStorageSerializer
{
    private const int DoozersLevel = 6;

    public static byte[] Compress(ReadOnlySpan<byte> value, int level)
    {
        using var output = new MemoryStream(value.Length / 2);
        using (var gzip = new GZipStream(output, new ZLibCompressionOptions { CompressionLevel = level }, leaveOpen: true))
        {
            gzip.Write(value);
        }

        return output.ToArray();
    }

    public BinaryData Serialize<T>(T? input) => new(Compress(inner.Serialize(input), DoozersLevel));

    public T? Deserialize<T>(BinaryData input)
    {
        using var gzip = new GZipStream(input.ToStream(), CompressionMode.Decompress);
        return inner.Deserialize<T>(BinaryData.FromStream(gzip));
    }
}
