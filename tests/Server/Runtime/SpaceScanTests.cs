using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class SpaceScanTests
{
    [Theory]
    [InlineData("/", "/app", true)]
    [InlineData("/app", "/app/own", true)]
    [InlineData("/**", "/app", true)]
    [InlineData("/app/own", "/app/own/a", false)]
    public async Task RunAsync_Token_CountsOnlyItsFiles(string path, string group, bool isPartial)
    {
        var scan = new SpaceScan(Glob.Parse(path), Principal.OfToken("shop", new("key", ["/app/own/**"], [], false)));

        var answer = await scan.RunAsync(StoreOf(["/app/other", "/app/own/a", "/secret"]), 10, default);

        Assert.Null(scan.Authorize());
        Assert.Equal((1, 10, group, isPartial), (answer.Files, answer.Bytes, Assert.Single(answer.Groups).Path, answer.Partial));
    }

    [Fact]
    public async Task RunAsync_TooManyGrainTypes_CountsTheRestByDirectory()
    {
        var store = StoreOf(Enumerable.Range(0, 1200).Select(type => $"/grain/shop/Default/{type}%2F1/state"));

        var answer = await new SpaceScan(Glob.Parse("/grain"), null).RunAsync(store, 3, default);

        Assert.Equal(1200, answer.Files);
        Assert.Equal([200, 1, 1], answer.Groups.Select(group => group.Files));
    }

    private static StoreView StoreOf(IEnumerable<string> paths) => StateMachine
        .CreateGenesis([.. paths.Select(path => new Command(null, WriteKind.Set, path, default, Revision.Clobber))], new())
        .Current;
}
