using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Operations.Streams;
using Orleans.Serialization;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Creates the files of one queue without a cluster.</summary>
internal static class Batches
{
    public static Serializer Serializer { get; } =
        new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();

    public static EncryptionKeys Keys { get; } = EncryptionKeys.Parse(EncryptionKeys.Generate());

    public static BatchDecoder Decoder { get; } = new(Serializer, ValueCodec.Create(Keys));

    public static StreamFiles Files { get; } = new("shop", "events");

    public static string Queue => Files.QueueOf(0);

    public static StreamId Stream(int number) => StreamId.Create("space", $"key{number}");

    public static StreamRepair CreateRepair(IDoozer doozer) => new(
        (path, token) => doozer.GetAsync(path, default, token),
        async (transaction, token) => (await doozer.CommitAsync(transaction, null, token)).Succeeded);

    public static DoozerEntry File(long revision, StreamId stream, int size = 0) =>
        File(revision, BatchFile.Write(stream, [new byte[size]], null, Serializer));

    public static DoozerEntry File(long revision, byte[] value) =>
        new(DoozerWrite.AppendedPath(Queue, new(revision)), value, new(revision));
}
