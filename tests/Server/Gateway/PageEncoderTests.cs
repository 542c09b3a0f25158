using Google.Protobuf;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests the pages that are assembled from changes which were encoded once.</summary>
public sealed class PageEncoderTests
{
    private readonly PageEncoder _encoder = new();

    [Fact]
    public void Pages_ShareChangesButNotTheirCursors_EqualTheirOwnEncoding()
    {
        var deletion = new DoozerEvent(DoozerEventKind.Delete, "/b", default, new(8), new("/b", "old"u8.ToArray(), new(2)));
        var set = Set(7, "new"u8.ToArray()) with { Author = "ann", Time = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000) };

        WatchStreamReply[] pages = [Page(1, set, deletion), Page(2, deletion), Page(3, set), Page(4)];

        Assert.All(pages, page => Assert.Equal(PageEncoder.ToMessage(page).ToByteString(), _encoder.EncodeIfSmall(page)!.Value));
    }

    [Fact]
    public void Change_OfTwoWatchers_IsEncodedOnlyForTheFirst()
    {
        var value = "one"u8.ToArray();
        var page = Page(1, Set(7, value));
        var first = _encoder.EncodeIfSmall(page)!;

        // Only another encoding could see this.
        "two"u8.CopyTo(value);

        Assert.Equal(first.Value, _encoder.EncodeIfSmall(page)!.Value);
    }

    [Fact]
    public void Changes_OfTwoStoresWithTheSameRevision_AreNotConfused()
    {
        _encoder.EncodeIfSmall(Page(1, Set(7, "one"u8.ToArray())));
        var other = Page(1, Set(7, "two"u8.ToArray()));

        Assert.Equal(PageEncoder.ToMessage(other).ToByteString(), _encoder.EncodeIfSmall(other)!.Value);
    }

    [Fact]
    public void Page_AroundTheLimit_IsEncodedExactlyIfItIsSmall()
    {
        var pages = Enumerable.Range(TransferBudget.SmallBytes - 100, 110)
            .Select(bytes => Page(1, Set(7, [1]), Set(8, new byte[bytes])));

        Assert.All(pages, page => Assert.Equal(
            PageEncoder.ToMessage(page).CalculateSize() <= TransferBudget.SmallBytes, _encoder.EncodeIfSmall(page) is not null));
    }

    private static DoozerEvent Set(long revision, byte[] value) => new(DoozerEventKind.Set, "/a", value, new(revision), null);

    private static WatchStreamReply Page(long update, params DoozerEvent[] changes) =>
        new(new(DoozerErrorCode.None, null, new(9), 0), changes, new(10), update) { CompleteThrough = new(9) };
}
