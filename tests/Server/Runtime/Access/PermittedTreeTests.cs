using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Runtime.Tests.Access;

public sealed class PermittedTreeTests
{
    [Theory]
    [InlineData("/config/shop/**", "/", "config")]
    [InlineData("/config/shop/**", "/config", "shop")]
    [InlineData("/config/sho*/**", "/config", "shop shop2")]
    [InlineData("/config/*/Public/*", "/config", "billing")]
    [InlineData("/**/Host", "/config", "shop")]
    [InlineData("/config/shop/Host", "/config/shop", "Host")]
    [InlineData("/config/new/**", "/", "")]
    [InlineData("/config/new/**", "/config", null)]
    [InlineData("/config/shop/Host/*", "/config/shop", null)]
    public void List_ForAPattern_HasOnlyTheNamesThatLeadToAMatch(string pattern, string directory, string? expected)
    {
        var store = new SingleNodeStore();
        Array.ForEach(["/config/billing/Public/Url", "/config/shop/Host", "/config/shop/Port", "/config/shop2/A", "/other"], path => store.Set(path, ""));
        var tree = new PermittedTree(Principal.OfToken("shop", new("key", [pattern], [], Operates: false)), store.Current);

        Assert.Equal(expected, tree.List(directory) is { } names ? string.Join(' ', names) : null);
        Assert.Equal(expected?.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length ?? 0, tree.Stat(directory).Length);
        Assert.Equal(expected is null ? Revision.Missing : Revision.Directory, tree.Stat(directory).Revision);
    }

    [Fact]
    public void List_SearchExceedsItsBudget_FailsWithoutCountingOtherNames()
    {
        var store = new SingleNodeStore();
        store.Set("/a1", "");
        store.Set("/b", "");
        var tree = new PermittedTree(Principal.OfToken("shop", new("key", ["/a*"], [], Operates: false)), store.Current);

        for (var examined = 0; examined < 20_000; examined++)
        {
            Assert.Equal(1, tree.Stat("/").Length);
        }

        Assert.Equal(DoozerErrorCode.LimitExceeded, Assert.Throws<DoozerException>(() => tree.List("/")).Code);
    }
}
