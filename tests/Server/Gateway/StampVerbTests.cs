using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using static Orleans.Doozer.Gateway.Tests.Support.Messages;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests the time and author of changes in STAT, WAIT and HISTORY.</summary>
public sealed class StampVerbTests
{
    private const long Noon = 1_798_804_800_000;

    [Theory]
    [InlineData("ann@laptop", "ann@laptop")]
    [InlineData(null, "")]
    [InlineData("token:ci", "says token:ci")]
    [InlineData(" \u001B[2J\u202Eann\n", "?[2J?ann")]
    public async Task Set_WithClientName_StatAndWaitReportIt(string? said, string author)
    {
        await using var host = await GatewayHost.StartAsync();
        await using var client = await host.ConnectAsync();
        host.Store.WallMs = Noon;
        var written = await client.CallAsync(By(said, Set("/a", "1")));

        var stat = await client.CallAsync(Ask(DoozerVerb.Stat, "/a"));
        var change = await client.CallAsync(Wait("/a", written.Rev));
        Assert.Equal((Noon, author, Noon, author), (stat.TimeMs, stat.Author, change.TimeMs, change.Author));
    }

    [Fact]
    public async Task Set_NameOfTenThousandCharacters_IsTruncatedAndAccepted()
    {
        await using var host = await GatewayHost.StartAsync();
        await using var client = await host.ConnectAsync();
        host.Store.WallMs = Noon;

        Assert.False((await client.CallAsync(By(new string('x', 10_000), Set("/a", "1")))).HasErrCode);
        Assert.Equal(new string('x', 100), host.Store.Current.Stat("/a").Author);
    }

    [Fact]
    public async Task History_Pages_ReturnNewestFirst()
    {
        await using var host = await GatewayHost.StartAsync();
        await using var client = await host.ConnectAsync();
        host.Store.Set("/a", "old");
        host.Store.WallMs = Noon;
        await client.CallAsync(By("ann", Set("/a", "12")));
        host.Store.Set("/other", "");
        host.Store.Delete("/a");

        var first = HistoryAnswer.Parser.ParseFrom((await client.CallAsync(Ask(DoozerVerb.History, "/a", offset: 2))).Value);
        var second = HistoryAnswer.Parser.ParseFrom((await client.CallAsync(Ask(DoozerVerb.History, "/a", first.Changes[^1].Rev - 1, 2))).Value);
        Assert.Equal([(10L, 8, 0, Noon, ""), (8L, 4, 2, Noon, "ann")], first.Changes.Select(Show));
        Assert.Equal([(7L, 4, 3, 0L, "")], second.Changes.Select(Show));
        Assert.Equal((true, false), (first.More, second.More));

        static (long, int, int, long, string) Show(HistoryChange change) => (change.Rev, change.Flags, change.Len, change.TimeMs, change.Author);
    }

    private static Request By(string? author, Request request)
    {
        if (author is not null)
        {
            request.Author = author;
        }

        return request;
    }
}
