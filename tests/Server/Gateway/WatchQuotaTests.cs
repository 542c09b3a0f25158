using Google.Protobuf;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Ends a watch in every way, and requires exactly its quota back, for an address and for an access token.</summary>
public sealed class WatchQuotaTests
{
    // A pattern of this length counts as two watches, which is the whole quota.
    private const string Path = "/a-long-file-name";
    private const long Future = 1_000;

    private static readonly Dictionary<string, Func<RawClient, SingleNodeStore, Task>> Endings = new()
    {
        ["pattern is removed"] = async (client, _) =>
        {
            Assert.True(await TryWatchAsync(client, 1, Path));
            Assert.True(await TryWatchAsync(client, 2, Path));
            await UpdateAsync(client, new() { Number = 3, Removed = { Path, Path } });
        },
        ["pattern is too late"] = async (client, _) => Assert.False(await TryWatchAsync(client, 1, Path, from: 1)),
        ["stream is replaced"] = async (client, _) =>
        {
            Assert.True(await TryWatchAsync(client, 1, Path));
            await UpdateAsync(client, new() { Number = 1 });
            await UpdateAsync(client, new() { Number = 1 });
        },
        ["stream is disconnected"] = async (client, _) =>
        {
            Assert.True(await TryWatchAsync(client, 1, Path));
            client.Reset();
        },
        ["WAIT is answered"] = async (client, store) =>
            Assert.Equal(Path, (await client.CallAsync(Messages.Wait(Path, store.Set(Path, "")))).Path),
        ["WAIT is too late"] = async (client, _) =>
            Assert.Equal((int)DoozerErrorCode.TooLate, (await client.CallAsync(Messages.Wait(Path, 1))).ErrCode),
        ["WAIT is disconnected"] = async (client, _) =>
        {
            await client.SendAsync(Messages.Wait(Path, Future, tag: 2));
            Assert.False(await TryWatchAsync(client, 1, "/b"));
            client.Reset();
        },
        ["FOLLOW times out"] = async (client, _) =>
        {
            var poll = new FollowCall { Alone = new() { Glob = Path, From = Future }, WaitMs = 0 };
            Assert.False((await client.CallAsync(new() { Verb = DoozerVerb.Follow, Value = poll.ToByteString() })).HasErrCode);
        },
    };

    public static TheoryData<string> Names => [.. Endings.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Watch_OfAnAddressEnds_ReturnsItsQuota(string ending)
    {
        await using var host = await GatewayHost.StartAsync(options => options.MaxWaitingOfAddress = 2, new(history: 3));

        await AssertQuotaReturnsAsync(ending, host.Store, host.ConnectAsync);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Watch_OfATokenEnds_ReturnsItsQuotaAndMemory(string ending)
    {
        var cluster = ClusterIdentity.FromSecret(ClusterSecret.Create());
        var token = AccessToken.Create("shop", cluster);
        await using var host = await GatewayHost.StartAsync(
            options => options.MaxWaitingOfToken = 2, new(history: 3), listen => listen.UseTls(cluster));
        host.Store.Set(AccessEntry.PathOf("shop"), new AccessEntry(token.Key, ["/**"], [], false).ToString());

        await AssertQuotaReturnsAsync(ending, host.Store, () => host.ConnectAsync(ClusterIdentity.FromToken(token)));

        var patterns = host.Store.WatchMemory.For(new("shop", IsCoordination: false));
        var streams = host.Store.WatchMemory.For(new("shop", IsCoordination: true));
        await Wait.UntilAsync(() => patterns.Used == 0 && streams.Used == 0, "the token's watches hold no memory");
    }

    private static async Task AssertQuotaReturnsAsync(string ending, SingleNodeStore store, Func<Task<RawClient>> connect)
    {
        for (var i = 0; i < 5; i++)
        {
            store.Nop();
        }

        await using var first = await connect();
        await using var second = await connect();

        await Endings[ending](first, store);

        await Wait.UntilAsync(() => TryWatchAsync(second, 1, Path), "the quota is free again");
        Assert.False(await TryWatchAsync(second, 2, "/b"));
    }

    private static async Task<bool> TryWatchAsync(RawClient client, long number, string glob, long from = Future)
    {
        var call = new WatchCall { Number = number, Added = { new WatchedPattern { Glob = glob, From = from } } };
        return (await UpdateAsync(client, call)).Refused.Count == 0;
    }

    private static async Task<WatchAnswer> UpdateAsync(RawClient client, WatchCall call)
    {
        call.Stream = ByteString.CopyFrom(new byte[16]);
        var response = await client.CallAsync(new() { Tag = 1, Verb = DoozerVerb.Watch, Value = call.ToByteString() });
        Assert.False(response.HasErrCode, response.ErrDetail);
        return WatchAnswer.Parser.ParseFrom(response.Value);
    }
}
