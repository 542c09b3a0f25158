using BenchmarkDotNet.Attributes;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Benchmarks.Micro;

/// <summary>Measures the encoding of commands and batches with 128-byte values.</summary>
public class CodecBenchmarks
{
    private const int PerBatch = 100;
    private static readonly Command Sample = new(
        new RequestId(Guid.NewGuid(), 12_345, 67_890), WriteKind.Set, Files.Path(1234), new byte[128], Revision.Clobber);

    private readonly Command _command = Sample;
    private readonly byte[] _encoded = CommandCodec.Encode(Sample);
    private readonly List<byte[]> _commands = [.. Enumerable.Repeat(CommandCodec.Encode(Sample), PerBatch)];
    private readonly byte[] _batch = BatchCodec.Encode([.. Enumerable.Repeat(CommandCodec.Encode(Sample), PerBatch)]);

    [Benchmark]
    public byte[] EncodeCommand() => CommandCodec.Encode(_command);

    [Benchmark]
    public Command DecodeCommand() => CommandCodec.Decode(_encoded);

    /// <summary>Encodes a batch of 100 encoded commands.</summary>
    [Benchmark]
    public byte[] EncodeBatch() => BatchCodec.Encode(_commands);

    /// <summary>Decodes a batch into 100 encoded commands.</summary>
    [Benchmark]
    public int DecodeBatch() => BatchCodec.Decode(_batch).Count;
}
