using System.Net.Sockets;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using static Orleans.Doozer.Gateway.Tests.Support.Messages;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Sends each verb that takes a path twice: for an access token's own directory, and for another one.</summary>
public sealed class VerbDenialTests
{
    private const long WallMs = 1_798_804_800_000;
    private static readonly ClusterIdentity Cluster = ClusterIdentity.FromSecret(ClusterSecret.Create());
    private static readonly AccessToken Token = AccessToken.Create("shop", Cluster);
    private static readonly ByteString Stream = ByteString.CopyFromUtf8("0123456789abcdef");

    private static readonly int[] VerbsWithoutAPath =
    [
        DoozerVerb.Revision, DoozerVerb.Self, DoozerVerb.Access, DoozerVerb.Route, DoozerVerb.Status, DoozerVerb.Usage,
        DoozerVerb.Lease, DoozerVerb.Nop,
    ];

    private static readonly Dictionary<string, Func<string, Request>> Requests = new()
    {
        ["GET"] = directory => Ask(DoozerVerb.Get, $"{directory}/a"),
        ["STAT"] = directory => Ask(DoozerVerb.Stat, $"{directory}/a"),
        ["GETDIR"] = directory => Ask(DoozerVerb.GetDirectory, directory, offset: 0),
        ["WALK"] = directory => Ask(DoozerVerb.Walk, $"{directory}/*", offset: 0),
        ["SNAPSHOT"] = directory => Ask(DoozerVerb.Snapshot, $"{directory}/*", offset: 0),
        ["HISTORY"] = directory => Ask(DoozerVerb.History, $"{directory}/*"),
        ["SPACE"] = directory => Call(DoozerVerb.Space, new SpaceCall { Path = directory }),
        ["WAIT"] = directory => Ask(DoozerVerb.Wait, $"{directory}/*", rev: 1),
        ["SET"] = directory => Ask(DoozerVerb.Set, $"{directory}/a", rev: -1, value: "new"),
        ["DEL"] = directory => Ask(DoozerVerb.Delete, $"{directory}/a", rev: -1),
        ["READ file"] = directory => Read(ReadKind.File, $"{directory}/a"),
        ["READ stat"] = directory => Read(ReadKind.Stat, $"{directory}/a"),
        ["READ names"] = directory => Read(ReadKind.Names, directory),
        ["READ files"] = directory => Read(ReadKind.Files, $"{directory}/*"),
        ["READ revision at a time"] = directory => Read(ReadKind.RevisionAtTime, $"{directory}/*"),
        ["WATCH"] = directory =>
            Call(DoozerVerb.Watch, new WatchCall { Stream = Stream, Number = 1, Added = { Pattern(directory) } }),
        ["FOLLOW"] = directory => Call(DoozerVerb.Follow, new FollowCall { Alone = Pattern(directory) }),
        ["TXN then"] = directory => Commit(new() { Then = { Set(directory) } }),
        ["TXN otherwise"] = directory => Commit(new() { Then = { Set("/own") }, Otherwise = { Set(directory) } }),
        ["TXN read"] = directory => Commit(new() { Then = { Set("/own") }, Reads = { $"{directory}/a" } }),
        ["TXN compare"] = directory => Commit(new()
        {
            Compares = { new TransactionCompare { Path = $"{directory}/a", Kind = (int)CompareKind.Value } },
            Then = { Set("/own") },
        }),
    };

    public static TheoryData<string> Names => [.. Requests.Keys];

    [Fact]
    public void VerbTable_EachVerb_HasARequestHereOrTakesNoPath() => Assert.Equal(
        VerbTable.Numbers.Order(), Requests.Values.Select(request => request("/own").Verb).Union(VerbsWithoutAPath).Order());

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Request_PathIsOutsideTheTokensPatterns_IsDenied(string name)
    {
        await using var host = await GatewayHost.StartAsync(listen: options => options.UseTls(Cluster));
        host.Store.WallMs = WallMs;
        host.Store.Set(AccessEntry.PathOf("shop"), new AccessEntry(Token.Key, [], ["/own/**"], false).ToString());
        host.Store.Set("/own/a", "own");
        var revision = host.Store.Set("/other/a", "hidden");
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(host.Address);
        var identity = ClusterIdentity.FromToken(Token);
        await using var client =
            new RawClient(socket, await Handshake.AsClientAsync(new NetworkStream(socket), identity, "localhost", default));

        Assert.StartsWith("permission denied", await GetErrorAsync(client, Requests[name]("/other")), StringComparison.Ordinal);

        Assert.Equal(revision, host.Store.Current.Revision.Value);
        Assert.Null(await GetErrorAsync(client, Requests[name]("/own")));
    }

    private static async Task<string?> GetErrorAsync(RawClient client, Request request)
    {
        var response = await client.CallAsync(request);
        if (response.HasErrCode)
        {
            return response.ErrDetail;
        }

        return request.Verb == DoozerVerb.Watch
            ? WatchAnswer.Parser.ParseFrom(response.Value).Refused.SingleOrDefault()?.Detail
            : null;
    }

    private static Request Call(int verb, IMessage body) => new() { Tag = 1, Verb = verb, Value = body.ToByteString() };

    private static Request Read(int kind, string path) =>
        Call(DoozerVerb.Read, new ReadCall { Kind = kind, Path = path, TimeMs = WallMs });

    private static Request Commit(TransactionCall call) => Call(DoozerVerb.Transaction, call);

    private static TransactionWrite Set(string directory) => new() { Kind = (int)WriteKind.Set, Path = $"{directory}/a" };

    private static WatchedPattern Pattern(string directory) => new() { Glob = $"{directory}/*", From = 1 };
}
