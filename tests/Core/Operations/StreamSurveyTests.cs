using System.Text;
using CsCheck;
using Orleans.Doozer.Operations.Streams;

namespace Orleans.Doozer.Operations.Tests;

public sealed class StreamSurveyTests
{
    private const string Root = "/orleans-stream/shop/events";
    private static readonly DateTimeOffset Now = new(2026, 6, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Files_InAnyOrder_GiveOneReportForEachStreamWithTheNewestRecord()
    {
        DoozerEntry[] files =
        [
            Batch("0/05", "idle", age: 61), Batch("failed/1/02", "bad"), Record("failed/reasons/1/02/03", "no tax rate"),
            Batch("2/07", "stuck", age: 9), Batch("2/08", "stuck"), Record("blocked/2/07/10", "old"),
            Record("blocked/2/07/11", "new"), Record("blocked/2/06/09", "its batch is gone"), Batch("3/12", "busy", age: 60),
            Batch("subscribers/class/hash", "no"), Batch("8/13", "no"), Batch("encrypted", "no"),
        ];

        Gen.Shuffle(files).Seeded().Sample(
            shuffled => Assert.Equal(
                [
                    "orders/stuck blocked 2 0 9 7 new", "orders/bad failed 0 1   no tax rate", "orders/idle delayed 1 0 61  ",
                    "orders/busy queued 1 0 60  ",
                ],
                Survey(shuffled).Select(each => string.Join(
                    ' ', each.Stream, each.Status, each.Backlog, each.Failed, each.AgeSeconds, each.BlockedBy, each.LastError))),
            threads: 1);
    }

    [Theory]
    [InlineData("junk")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"failures":[null]}""")]
    [InlineData("""{"failures":[{"cause":"Error"}]}""")]
    [InlineData("""{"failures":[{"cause":"Error","reason":"\ud800"}]}""")]
    [InlineData("""{"failures":[],"events":[{"type":"x"}]}""")]
    [InlineData("""{"failures":[],"events":[{"value":"\ud800"}]}""")]
    public void Record_IsDamaged_ItsBatchIsShownWithoutIt(string json)
    {
        var file = Batch("failed/0/01", "bad");
        var record = File("failed/reasons/0/01/02", Encoding.UTF8.GetBytes(json));

        var selected = Assert.Single(StreamSelector.All.FindBatches(Survey(file, record)));
        var details = new BatchDetails(selected, file, record, Decode);

        Assert.Null(selected.Stream.LastError);
        Assert.Equal("good", Assert.Single(details.Events).Value.GetString());
    }

    [Theory]
    [InlineData("orders/a", false, "1 2")]
    [InlineData("orders/a", true, "1 2 3")]
    [InlineData("orders/late", false, "")]
    [InlineData("orders/late", true, "4 5")]
    [InlineData("orders/busy", false, "")]
    [InlineData("3", false, "3")]
    [InlineData($"{Root}/0/01", false, "1")]
    [InlineData("(encrypted)", false, "8")]
    [InlineData(null, false, "1 8")]
    [InlineData(null, true, "1 2 3 4 5 6 7 8")]
    public void Discard_ByDefault_TakesNoHealthyBatchThatWasNotNamed(string? target, bool includesQueued, string ids)
    {
        var streams = Survey(
            Batch("failed/0/01", "a"), Batch("0/02", "a"), Record("blocked/0/02/09", "throws"), Batch("0/03", "a"),
            Batch("1/04", "late", age: 90), Batch("1/05", "late", age: 80), Batch("2/06", "busy"),
            File("3/07", [.. "doozer:jwe:x"u8], age: 90), Record("blocked/3/07/09", "slow"),
            File("failed/3/08", [.. "doozer:jwe:x"u8]));
        var selector = target is null ? StreamSelector.All : StreamSelector.TryParse(target)!;

        var selected = selector.FindToDiscard(streams, includesQueued);

        Assert.Equal(ids, string.Join(' ', selected.Select(each => each.Batch.Id).Order()));
    }

    [Theory]
    [InlineData("""[{"cause":"Slow","reason":"slow"}]""")]
    [InlineData("""[{"cause":"TimedOut","reason":"hangs"}]""")]
    [InlineData("""[{"cause":"Rejected","reason":"bad"},{"cause":"Slow","reason":"slow"}]""")]
    [InlineData("junk")]
    public void Discard_NoReasonIsKnownAgainstABatch_TakesItOnlyByIdOrWithTheBacklog(string failures)
    {
        var streams = Survey(
            Batch("0/02", "a", age: 90), File("blocked/0/02/09", Encoding.UTF8.GetBytes($$"""{"failures":{{failures}}}""")));
        var stream = new StreamSelector(Stream: "orders/a");

        Assert.Equal(("blocked", "waiting"), (streams[0].Status, streams[0].Batches[0].State));
        Assert.Null(streams[0].BlockedBy);
        Assert.Empty(stream.FindToDiscard(streams, includesQueued: false));
        Assert.Single(stream.FindToDiscard(streams, includesQueued: true));
        Assert.Single(new StreamSelector(Batch: "2").FindToDiscard(streams, includesQueued: false));
    }

    [Theory]
    [InlineData("12345678", "12345678")]
    [InlineData("123456789", "12345...")]
    [InlineData("1234\U0001F600789", "1234...")]
    public void Shorten_Text_MarksACutAndKeepsWholeCharacters(string text, string expected) =>
        Assert.Equal(expected, Failure.Shorten(text, 8));

    [Fact]
    public void Name_OfAnyStream_IsOneSafeWordThatSelectsIt() =>
        Gen.Select(Gen.Byte.Array[0, 6], Gen.Byte.Array[0, 6]).Seeded().Sample(
            (space, key) =>
            {
                var name = Assert.Single(Survey(File("0/1", [.. BatchHeader.Write(space, key, 0), 0]))).Stream;
                Assert.Matches("^(?!-)[!-~]+$", name);
                Assert.Equal(name, StreamSelector.TryParse(name)!.Stream);
            },
            iter: 2000);

    [Theory]
    [InlineData(0, 60, false)]
    [InlineData(0, 61, true)]
    [InlineData(1, 0, true)]
    public void Totals_HaveAFailedOrAnOldBatch_NeedAttention(int failed, int age, bool expected)
    {
        var totals = StreamTotals.Sum([new(2, TimeSpan.FromSeconds(age), 0), new(1, TimeSpan.Zero, failed)]);

        Assert.Equal((3, expected, expected), (totals.Queued, totals.NeedsAttention, totals.Problem is not null));
    }

    private static List<StreamReport> Survey(params DoozerEntry[] files)
    {
        var survey = new StreamSurvey(Decode, Now);
        Array.ForEach(files, survey.Add);
        return survey.Finish();
    }

    private static ReadOnlyMemory<byte>? Decode(DoozerEntry file) =>
        EncryptedValue.HasPrefix(file.Value.Span) ? default(ReadOnlyMemory<byte>?) : file.Value;

    private static DoozerEntry Batch(string path, string key, int age = 0) => File(
        path, [.. Encoding.ASCII.GetBytes($"batch/1 orders {key} 0\n"), .. Convert.FromHexString("200003490509676F6F64E0")], age);

    private static DoozerEntry Record(string path, string reason) =>
        File(path, new FailureRecord(null, null, null, [new(FailureCause.Error, reason)]).ToJson());

    private static DoozerEntry File(string path, byte[] value, int age = 0) =>
        new($"{Root}/{path}", value, new(1)) { Time = Now.AddSeconds(-age) };
}
