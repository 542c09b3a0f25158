using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Security;
using static Orleans.Doozer.Gateway.Tests.Support.Messages;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests access tokens when no majority can confirm them, and revoked secrets.</summary>
public sealed class AdmissionTests
{
    private static readonly string Secret = ClusterSecret.Create();
    private readonly ClusterIdentity _cluster = ClusterIdentity.FromSecret(Secret);

    [Fact]
    public async Task Token_NoMajority_IsValidatedLocallyForLocalReads()
    {
        await using var host = await StartAsync(_cluster);
        var token = Add(host.Store, "shop");
        var revision = host.Store.Set("/config/a", "v");
        host.Store.OnRead = LoseMajority;
        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(token));

        Assert.False((await client.CallAsync(Ask(DoozerVerb.Status))).HasErrCode);
        Same(Answer(rev: revision, value: "v"), await client.CallAsync(Get("/config/a", revision)));
        Same(Answer(path: "/config/a", value: "v", rev: revision, flags: 4), await client.CallAsync(Wait("/config/*", 1)));
        Assert.StartsWith("permission denied", (await client.CallAsync(Get("/other", revision))).ErrDetail, StringComparison.Ordinal);

        // These requests could read or change data that the token no longer permits.
        Assert.StartsWith("unavailable", (await client.CallAsync(Get("/config/a"))).ErrDetail, StringComparison.Ordinal);
        Assert.StartsWith("unavailable", (await client.CallAsync(Set("/config/a", "w"))).ErrDetail, StringComparison.Ordinal);
        Assert.Equal("v", host.Store.Current.GetEntry("/config/a")?.Text);

        host.Store.OnRead = null;
        Same(Answer(rev: revision + 1), await client.CallAsync(Set("/config/a", "w")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Secret_NodeHasPasswords_GrantsFullAccessOnlyIfItProtectsOrleans(bool protectsOrleans)
    {
        await using var host = await GatewayHost.StartAsync(
            options =>
            {
                options.ReadWriteSecret = "rw";
                options.ReadOnlySecret = "ro";
                options.IsOrleansPeer = _ => protectsOrleans;
            },
            listen: options => options.UseTls(_cluster));
        await using var member = await host.ConnectAsync(_cluster);
        await using var shop = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "shop")));

        Assert.Equal(protectsOrleans, !(await member.CallAsync(Set("/a", "v"))).HasErrCode);
        Assert.StartsWith("permission denied", (await shop.CallAsync(Set("/b", "v"))).ErrDetail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Token_RevokedWhenTheNodeCatchesUp_ClosesTheConnectionBeforeItSeesMore()
    {
        await using var host = await StartAsync(_cluster);
        var token = Add(host.Store, "shop");
        host.Store.OnRead = LoseMajority;
        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(token));
        await client.CallAsync(Ask(DoozerVerb.Status));
        await client.SendAsync(Wait("/config/*", host.Store.Current.Revision.Value + 1));
        await host.Store.Watching.UntilAsync(2);

        host.Store.Delete(AccessEntry.PathOf("shop"));
        host.Store.Set("/config/a", "secret since then");

        Assert.NotEqual("secret since then", (await ReceiveAsync(client))?.Value.ToStringUtf8());
    }

    [Fact]
    public async Task Secret_Revoked_ClosesTheConnection()
    {
        var time = new FakeTimeProvider();
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, Secret);
            await using var host = await StartAsync(ClusterIdentity.FromSecretFile(file, time));
            await using var client = await host.ConnectAsync(_cluster);
            var next = ClusterSecret.Create();

            await ChangeAsync($"{next}\n{Secret}");
            Same(Answer(value: SingleNodeStore.SelfId), await client.CallAsync(Ask(DoozerVerb.Self)));

            await ChangeAsync(next);
            Assert.Null(await ReceiveAsync(client));
        }
        finally
        {
            File.Delete(file);
        }

        async Task ChangeAsync(string secrets)
        {
            await File.WriteAllTextAsync(file, secrets);
            time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public async Task Token_ItsRevocationCannotBeWatched_ClosesTheConnection()
    {
        await using var host = await StartAsync(_cluster);
        var watch = new TaskCompletionSource();
        host.Store.OnWatch = _ => watch.Task;
        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "shop")));
        Assert.False((await client.CallAsync(Get("/config/a"))).HasErrCode);

        watch.SetException(new DoozerUnavailableException("the store is closed"));

        Assert.Null(await ReceiveAsync(client));
    }

    [Fact]
    public async Task Token_ItsRevocationIsCompactedBeforeTheWatchSeesIt_ClosesTheConnection()
    {
        await using var host = await GatewayHost.StartAsync(store: new(history: 5), listen: options => options.UseTls(_cluster));
        var watch = new TaskCompletionSource();
        host.Store.OnWatch = _ => watch.Task;
        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "shop")));
        Assert.False((await client.CallAsync(Get("/config/a"))).HasErrCode);

        Add(host.Store, "shop");
        for (var i = 0; i < 20; i++)
        {
            host.Store.Nop();
        }

        watch.SetResult();

        Assert.Null(await ReceiveAsync(client));
    }

    /// <summary>The error must name the token, the permission and the path, so that the user can fix the problem.</summary>
    [Fact]
    public async Task Token_LacksPermission_ErrorNamesThePermission()
    {
        await using var host = await StartAsync(_cluster);
        await using var reader = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "ro", reads: ["/config/**"])));
        await using var writer = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "rw", writes: ["/lock/shop/**", "/queue/0000000000000000"])));

        async Task RequireAsync(RawClient client, string pattern, Request request) =>
            Assert.Matches($"^permission denied: .*{pattern}$", (await client.CallAsync(request)).ErrDetail);

        await RequireAsync(reader, "'ro' .* write /config/a", Set("/config/a", "v"));
        await RequireAsync(
            reader, "'ro' .* write /config/a", Commit(new TransactionWrite { Kind = (int)WriteKind.Set, Path = "/config/a" }));
        await RequireAsync(reader, "'ro' .* write /ctl/lease/0000000000000001", Commit(Delete(1)));
        await RequireAsync(reader, @"'ro' .* write /lock/shop/\*", Commit(Delete(1), Append("/lock/shop")));
        await RequireAsync(reader, "'ro' .* read /other", Get("/other"));
        await RequireAsync(
            writer, @"'rw' .* write /lock/other/\*;.* lock names 'shop'", Commit(Append("/lock/other"), "/lock/other"));

        // The store chooses the name of an appended file, and never chooses this one.
        await RequireAsync(writer, @"'rw' .* write /queue/\*;.* allows /queue/0000000000000000", Commit(Append("/queue")));
        Assert.False((await writer.CallAsync(Commit(Append("/lock/shop")))).HasErrCode);
    }

    /// <summary>A token for monitoring sees all leases.</summary>
    [Fact]
    public async Task Lease_OfAnotherClient_CanBeRevokedOnlyByAnOperator()
    {
        await using var host = await StartAsync(_cluster);
        await using var shop = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "shop", writes: ["/lock/shop/**"])));
        await using var monitor = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "mon", ["/**"], ["/lock/mon/**"])));
        await using var operate = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "ops", operates: true)));
        for (var lease = 1; lease <= 3; lease++)
        {
            Assert.False((await shop.CallAsync(Commit(new TransactionWrite
            {
                Kind = (int)WriteKind.Set,
                Path = new LeaseId(lease).Path,
                Value = ByteString.CopyFromUtf8("60000 me"),
            }))).HasErrCode);
        }

        host.Store.Set(new LeaseId(4).Path, "60000 a member");

        foreach (var request in new[] { Commit(Delete(1)), Commit(Delete(4)), Remove(new(1)), Set(new LeaseId(1).Path, "1 x") })
        {
            Assert.Matches("^permission denied: .*owner or an operator", (await monitor.CallAsync(request)).ErrDetail);
        }

        Assert.False((await shop.CallAsync(Commit(Delete(1)))).HasErrCode);
        Assert.False((await shop.CallAsync(Remove(new(2)))).HasErrCode);
        Assert.False((await operate.CallAsync(Commit(Delete(3)))).HasErrCode);
    }

    /// <summary>The first pages contain only other clients' leases.</summary>
    [Fact]
    public async Task Leases_MemberListsAll_ReturnsOnlyItsOwn()
    {
        await using var host = await StartAsync(_cluster);
        await using var shop = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "shop", writes: ["/lock/shop/**"])));
        await using var monitor = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "mon", ["/**"])));
        host.Store.Set(new LeaseId(1).Path, "60000 me [token shopping]");
        host.Store.Set(new LeaseId(2).Path, "60000 me");
        host.Store.Set(new LeaseId(3).Path, "60000 me [token shop]");

        Assert.Equal([new LeaseId(3).Path], await ListAsync(shop));
        Assert.Equal([new LeaseId(1).Path], await ListAsync(monitor));

        static async Task<string[]> ListAsync(RawClient client)
        {
            var request = Ask(DoozerVerb.Read);
            request.Value = new ReadCall { Kind = 4, Path = "/ctl/lease/*", Limit = 1 }.ToByteString();
            var files = ReadAnswer.Parser.ParseFrom((await client.CallAsync(request)).Value);
            return [.. files.Files.Select(file => file.Path)];
        }
    }

    [Fact]
    public async Task Token_Renewed_WorksAlongsideThePreviousToken()
    {
        await using var host = await StartAsync(_cluster);
        var (old, next) = (Add(host.Store, "shop"), AccessToken.Create("shop", _cluster));
        host.Store.Set(AccessEntry.RenewedPathOf("shop"), new AccessEntry(next.Key, [], ["/config/**"], false).ToString());

        foreach (var token in new[] { old, next })
        {
            await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(token));
            Assert.False((await client.CallAsync(Get("/config/a"))).HasErrCode);
            Assert.Contains(old.Key, (await client.CallAsync(Get(AccessEntry.PathOf("shop")))).Value.ToStringUtf8(), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Token_RemovedOrNarrowed_ClosesItsIdleConnection(bool isRenewed, bool isRemoved)
    {
        await using var host = await StartAsync(_cluster);
        Add(host.Store, "shop");
        var token = AccessToken.Create("shop", _cluster);
        var path = isRenewed ? AccessEntry.RenewedPathOf("shop") : AccessEntry.PathOf("shop");
        host.Store.Set(path, new AccessEntry(token.Key, [], ["/config/**"], false).ToString());
        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(token));
        Assert.False((await client.CallAsync(Get("/config/a"))).HasErrCode);

        if (isRemoved)
        {
            host.Store.Delete(path);
        }
        else
        {
            host.Store.Set(path, new AccessEntry(token.Key, ["/config/b"], [], false).ToString());
        }

        Assert.Null(await ReceiveAsync(client));
    }

    [Fact]
    public async Task Token_NarrowedWhileTheNodeHadNoMajority_IsRejectedByItsConfirmation()
    {
        await using var host = await StartAsync(_cluster);
        var token = Add(host.Store, "shop");
        host.Store.OnRead = LoseMajority;

        // The watch that would close the connection is late.
        host.Store.OnWatch = _ => new TaskCompletionSource().Task;
        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(token));
        await client.CallAsync(Ask(DoozerVerb.Status));

        host.Store.Set(AccessEntry.PathOf("shop"), new AccessEntry(token.Key, ["/config/b"], [], false).ToString());
        host.Store.OnRead = null;

        Assert.True((await client.CallAsync(Set("/config/a", "v"))).HasErrCode);
        Assert.True((await client.CallAsync(Get("/config/a"))).HasErrCode);
    }

    [Fact]
    public async Task Token_ConnectedBeforeTheNodeHadData_GetsNothingAfterward()
    {
        await using var host = await StartAsync(_cluster);
        var token = Add(host.Store, "shop");
        host.Store.HasJoined = false;
        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(token));
        await client.CallAsync(Ask(DoozerVerb.Status));

        host.Store.HasJoined = true;

        Assert.True((await client.CallAsync(Get("/ctl/name", rev: 0))).HasErrCode);
        Assert.True((await client.CallAsync(Set("/other", "v"))).HasErrCode);
    }

    /// <summary>A token's permissions are recorded in the store that issued it and do not apply to other stores.</summary>
    [Fact]
    public async Task Token_SelectsAnotherStore_ErrorExplainsTheRestriction()
    {
        await using var host = await GatewayHost.StartAsync(options => options.OtherStores.Add("other"), listen: options => options.UseTls(_cluster));
        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(Add(host.Store, "shop")));

        var refusal = await client.CallAsync(Choose("other"));

        Assert.Equal((int)DoozerErrorCode.Other, refusal.ErrCode);
        Assert.Matches("access tokens .*'default' only", refusal.ErrDetail);
    }

    [Fact]
    public async Task Connection_AfterUsingAStore_StaysBoundToIt()
    {
        await using var host = await GatewayHost.StartAsync(options => options.OtherStores.Add("other"));
        await using var client = await host.ConnectAsync();

        Assert.Contains("there is no store 'other'", (await client.CallAsync(Choose("other"))).ErrDetail, StringComparison.Ordinal);
        await client.CallAsync(Get("/a"));
        Assert.Contains("already uses the store 'default'", (await client.CallAsync(Choose("other"))).ErrDetail, StringComparison.Ordinal);
        Assert.False((await client.CallAsync(Choose("default"))).HasErrCode);
    }

    private static Request Choose(string store)
    {
        var request = Ask(DoozerVerb.Route);
        request.Value = new RouteCall { Store = store }.ToByteString();
        return request;
    }

    private static Request Commit(TransactionWrite first, TransactionWrite second)
    {
        var request = Ask(DoozerVerb.Transaction);
        request.Value = new TransactionCall { Then = { first, second } }.ToByteString();
        return request;
    }

    private static Request Commit(TransactionWrite write, params string[] reads)
    {
        var request = Ask(DoozerVerb.Transaction);
        request.Value = new TransactionCall { Then = { write }, Reads = { reads } }.ToByteString();
        return request;
    }

    private static Request Remove(LeaseId lease) => Ask(DoozerVerb.Delete, lease.Path, -1);

    private static TransactionWrite Append(string directory) => new() { Kind = (int)WriteKind.Append, Path = directory };

    private static TransactionWrite Delete(long lease) => new() { Kind = (int)WriteKind.Delete, Path = new LeaseId(lease).Path };

    /// <summary>
    /// A whole data center may share one address, so the secret and each token have separate connection limits.
    /// </summary>
    [Fact]
    public async Task Connections_AuthenticatedClientsBehindOneAddress_HaveSeparateLimits()
    {
        await using var host = await GatewayHost.StartAsync(listen: options =>
        {
            ConnectionLimit.Use(options, 2);
            options.UseTls(_cluster);
        });
        ClusterIdentity[] identities = [_cluster, ClusterIdentity.FromToken(Add(host.Store, "shop"))];
        var clients = new List<RawClient>();
        for (var i = 0; i < 8; i++)
        {
            clients.Add(await host.ConnectAsync(identities[i % 2]));
            Assert.False((await clients[i].CallAsync(Ask(DoozerVerb.Status))).HasErrCode);
        }

        foreach (var client in clients)
        {
            await using (client)
            {
                Assert.False((await client.CallAsync(Ask(DoozerVerb.Status))).HasErrCode);
            }
        }
    }

    [Fact]
    public async Task Connection_LimitReached_ReceivesAnErrorAndCloses()
    {
        var (nameless, known) = (new ConnectionLimit(9), new ConnectionLimit(1));
        await using var host = await GatewayHost.StartAsync(listen: options =>
        {
            options.Use(next => connection => nameless.ServeAsync(connection, next, known));
            options.UseTls(_cluster);
        });
        await using var first = await host.ConnectAsync(_cluster);
        Assert.False((await first.CallAsync(Ask(DoozerVerb.Status))).HasErrCode);
        await using var second = await host.ConnectAsync(_cluster);

        var refusal = await second.CallAsync(Get("/a"));

        Assert.Matches("^limit exceeded: .*limit of 1 connection", refusal.ErrDetail);
        Assert.Null(await ReceiveAsync(second));
        Assert.False((await first.CallAsync(Ask(DoozerVerb.Status))).HasErrCode);
    }

    [Fact]
    public async Task Token_MajorityIsSilent_IsAdmittedButStaysUnconfirmed()
    {
        await using var host = await StartAsync(_cluster);
        var token = Add(host.Store, "shop");
        host.Store.OnRead = (_, cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);
        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(token));

        Assert.False((await client.CallAsync(Ask(DoozerVerb.Status))).HasErrCode);
        host.Store.OnRead = LoseMajority;

        Assert.StartsWith("unavailable", (await client.CallAsync(Set("/config/a", "v"))).ErrDetail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Token_UnknownLocallyAndTheMajorityIsSlow_WaitsForIt()
    {
        await using var host = await StartAsync(_cluster);
        var token = AccessToken.Create("shop", _cluster);
        var readLocally = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        host.Store.OnRead = async (_, _) =>
        {
            host.Store.OnRead = null;
            host.Store.AfterCurrent = () => readLocally.TrySetResult();
            await readLocally.Task;
            host.Store.Set(AccessEntry.PathOf("shop"), new AccessEntry(token.Key, ["/**"], [], false).ToString());
        };

        await using var client = await host.ConnectAsync(ClusterIdentity.FromToken(token));

        Assert.False((await client.CallAsync(Get("/config/a"))).HasErrCode);
    }

    private static Task<GatewayHost> StartAsync(ClusterIdentity identity) => GatewayHost.StartAsync(listen: options => options.UseTls(identity));

    private static Task LoseMajority(DoozerRead read, CancellationToken cancellationToken) => read.Consistency == ReadConsistency.Linearizable
        ? Task.FromException(new DoozerUnavailableException("no majority"))
        : Task.CompletedTask;

    /// <summary>Receives the next response, or null if the connection is closed or reset.</summary>
    private static async Task<Response?> ReceiveAsync(RawClient client, params Request[] requests)
    {
        try
        {
            await client.SendAsync(requests);
            return await client.TryReceiveAsync();
        }
        catch (IOException)
        {
            return null;
        }
    }

    private AccessToken Add(SingleNodeStore store, string name) => Add(store, name, writes: ["/config/**"]);

    private AccessToken Add(SingleNodeStore store, string name, string[]? reads = null, string[]? writes = null, bool operates = false)
    {
        var token = AccessToken.Create(name, _cluster);
        store.Set(AccessEntry.PathOf(name), new AccessEntry(token.Key, reads ?? [], writes ?? [], operates).ToString());
        return token;
    }
}
