using Google.Protobuf;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests ROUTE, READ and FOLLOW, the verbs that .NET clients use.</summary>
public sealed class PageVerbTests : IAsyncLifetime
{
    private GatewayHost _host = null!;
    private RawClient _client = null!;

    public async Task InitializeAsync()
    {
        _host = await GatewayHost.StartAsync();
        _client = await _host.ConnectAsync();
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _host.DisposeAsync();
    }

    [Fact]
    public async Task Route_OfAnyClient_ReportsTheNodeAndItsLimits()
    {
        var answer = RouteAnswer.Parser.ParseFrom((await AskAsync(DoozerVerb.Route, new RouteCall())).Value);

        Assert.Equal(("default", "c1", SingleNodeStore.SelfId), (answer.Store, answer.ClusterId, answer.Node));
        Assert.Equal(new DoozerGatewayOptions().MaxFrameBytes, answer.FrameBytes);
        Assert.Contains(answer.Nodes, node => node.Address == "127.0.0.1:8046");
    }

    [Fact]
    public async Task Read_MoreThanOnePage_ContinuesAtTheSameRevision()
    {
        foreach (var name in new[] { "a", "b", "c" })
        {
            _host.Store.Set($"/d/{name}", name);
        }

        var first = await ReadAsync(new() { Kind = 4, Path = "/d/*", Limit = 2 });
        _host.Store.Set("/d/c", "later");
        var second = await ReadAsync(new() { Kind = 4, Path = "/d/*", Limit = 2, After = first.Files[^1].Path, Consistency = 3, Revision = first.Revision });

        Assert.True(first.More);
        Assert.False(second.More);
        Assert.Equal("abc", string.Concat(first.Files.Concat(second.Files).Select(file => file.Value.ToStringUtf8())));
    }

    [Fact]
    public async Task Follow_OnePattern_ReportsChangesAndProgress()
    {
        var revision = _host.Store.Set("/f", "1");
        var call = new FollowCall { Alone = new() { Glob = "/f", From = revision }, WaitMs = 5000, Limit = 10 };

        var answer = FollowAnswer.Parser.ParseFrom((await AskAsync(DoozerVerb.Follow, call)).Value);

        Assert.Equal(("/f", revision), (Assert.Single(answer.Changes).File.Path, answer.Changes[0].File.Rev));
        Assert.Equal(revision + 1, answer.Next);
    }

    [Theory]
    [InlineData(9, 0)]
    [InlineData(1, 9)]
    public async Task Read_UnknownKind_IsRejectedWithAShortMessage(int kind, int consistency)
    {
        var answer = await AskAsync(DoozerVerb.Read, new ReadCall { Kind = kind, Path = "/f", Consistency = consistency });
        Assert.Contains("does not support", answer.ErrDetail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rejection_ByVerb_HasTheExactReasonOnlyForNewVerbs()
    {
        var ours = await AskAsync(DoozerVerb.Read, new ReadCall { Kind = 3, Path = "/none" });
        Assert.Equal((int)DoozerErrorCode.NoEntry, ours.Reason);
        Assert.False((await _client.CallAsync(Messages.Ask(DoozerVerb.GetDirectory, "/none", offset: 0))).HasReason);
    }

    private async Task<ReadAnswer> ReadAsync(ReadCall call) => ReadAnswer.Parser.ParseFrom((await AskAsync(DoozerVerb.Read, call)).Value);

    private Task<Response> AskAsync(int verb, IMessage call) => _client.CallAsync(new() { Verb = verb, Value = call.ToByteString(), Tag = 1 });
}
