using System.Text;
using CsCheck;

namespace Orleans.Doozer.Streaming.Tests;

public sealed class BatchFileTests
{
    [Fact]
    public void Batch_OfAnyStream_KeepsItsStreamEventsAndContextInAFileAndInAMessage() =>
        Gen.Select(Gen.Byte.Array[0, 9], Gen.Byte.Array[1, 9], Gen.Bool).Seeded().Sample((space, key, hasContext) =>
        {
            var stream = StreamId.Create(space, key);
            var context = hasContext ? new Dictionary<string, object> { ["customer"] = "ann" } : null;
            var file = Batches.File(7, BatchFile.Write(stream, ["one", 2, "three"], context, Batches.Serializer));

            var message = Batches.Serializer.SerializeToArray(DoozerStreamBatch.Parse(file, Batches.Serializer));
            var batch = Batches.Serializer.Deserialize<DoozerStreamBatch>(message)!;

            RequestContext.Clear();
            Assert.Equal((stream, hasContext), (batch.StreamId, batch.ImportRequestContext()));
            Assert.Equal(context?["customer"], RequestContext.Get("customer"));
            Assert.Equal(
                [("one", 7L, 0), ("three", 7L, 2)],
                batch.GetEvents<string>().Select(each => (each.Item1, each.Item2.SequenceNumber, each.Item2.EventIndex)));
        });

    [Fact]
    public void File_OfTheFirstFormat_StaysReadable()
    {
        byte[] stored = [.. "batch/1 reviews north%2F1+a 0\n"u8, .. Convert.FromHexString("200003490509676F6F64E0")];

        var batch = DoozerStreamBatch.Parse(Batches.File(1, stored), Batches.Serializer);

        Assert.Equal(StreamId.Create("reviews", "north/1 a"), batch.StreamId);
        Assert.Equal("good", Assert.Single(batch.GetEvents<string>()).Item1);
    }

    [Theory]
    [InlineData("news", 0)]
    [InlineData(null, 0)]
    [InlineData("news", (16 << 10) - 4)]
    public void Key_IsEmptyOrAtTheLimit_IsKept(string? space, int length)
    {
        var stream = StreamId.Create(space, new string('k', length));

        Assert.Equal(stream, DoozerStreamBatch.Parse(Batches.File(1, stream), Batches.Serializer).StreamId);
    }

    [Fact]
    public void Key_IsAboveTheLimit_IsRejected()
    {
        var error = Assert.Throws<DoozerException>(() => Batches.File(1, StreamId.Create("news", new string('k', 16 << 10))));

        Assert.Equal(DoozerErrorCode.LimitExceeded, error.Code);
    }

    [Theory]
    [InlineData("")]
    [InlineData("junk\nmore")]
    [InlineData("batch/2 space key 0\nevents")]
    [InlineData("batch/1 space key -1\nevents")]
    [InlineData("batch/1 space key 6\nevents")]
    [InlineData("batch/1 space key 0 more\nevents")]
    [InlineData("batch/1 LONG key 0\nevents")]
    public void File_OfAnotherFormat_IsNoBatch(string text)
    {
        var file = Batches.File(1, Encoding.ASCII.GetBytes(text.Replace("LONG", new string('n', 70_000))));

        Assert.Throws<FormatException>(() => DoozerStreamBatch.Parse(file, Batches.Serializer));
    }
}
