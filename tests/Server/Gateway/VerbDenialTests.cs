using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using static Orleans.Doozer.Gateway.Tests.Support.Messages;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Sends each verb as every caller that must be denied, and as one that must be served.</summary>
public sealed class VerbDenialTests : IAsyncLifetime
{
    private const string Denial = "permission denied";
    private const string Audit = "Orleans.Doozer.Audit";

    // This is the revision of the last write in WriteFiles.
    private const long Written = 13;
    private const long WallMs = 1_798_804_800_000;
    private static readonly string Secret = ClusterSecret.Create();
    private static readonly ClusterIdentity Cluster = ClusterIdentity.FromSecret(Secret);
    private static readonly AccessToken Token = AccessToken.Create("shop", Cluster);
    private static readonly ClusterIdentity Shop = ClusterIdentity.FromToken(Token);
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
        ["GET past"] = directory => Ask(DoozerVerb.Get, $"{directory}/a", Written),
        ["STAT past"] = directory => Ask(DoozerVerb.Stat, $"{directory}/a", Written),
        ["GETDIR past"] = directory => Ask(DoozerVerb.GetDirectory, directory, Written, offset: 0),
        ["WALK past"] = directory => Ask(DoozerVerb.Walk, $"{directory}/*", Written, offset: 0),
        ["SNAPSHOT past"] = directory => Ask(DoozerVerb.Snapshot, $"{directory}/*", Written, offset: 0),
        ["HISTORY past"] = directory => Ask(DoozerVerb.History, $"{directory}/*", Written),
        ["READ file past"] = directory => Read(ReadKind.File, $"{directory}/a", ReadConsistency.At),
        ["READ files local"] = directory => Read(ReadKind.Files, $"{directory}/*", ReadConsistency.Local),
        ["READ names before"] = ReadBefore,
        ["DEL lease"] = directory => Ask(DoozerVerb.Delete, LeaseOf(directory), rev: -1),
        ["SET"] = directory => Ask(DoozerVerb.Set, $"{directory}/a", rev: -1, value: "new"),
        ["DEL"] = directory => Ask(DoozerVerb.Delete, $"{directory}/a", rev: -1),
        ["READ file"] = directory => Read(ReadKind.File, $"{directory}/a"),
        ["READ stat"] = directory => Read(ReadKind.Stat, $"{directory}/a"),
        ["READ names"] = directory => Read(ReadKind.Names, directory),
        ["READ files"] = directory => Read(ReadKind.Files, $"{directory}/*"),
        ["READ revision at a time"] = directory => Read(ReadKind.RevisionAtTime, $"{directory}/*"),
        ["READ splits"] = directory =>
            Call(DoozerVerb.Read, new ReadCall { Kind = ReadKind.Splits, Path = $"{directory}/a", Target = Written }),
        ["WATCH"] = directory =>
            Call(DoozerVerb.Watch, new WatchCall { Stream = Stream, Number = 1, Added = { Pattern(directory) } }),
        ["FOLLOW"] = directory => Call(DoozerVerb.Follow, new FollowCall { Alone = Pattern(directory) }),
        ["TXN then set"] = directory => Then(Set(directory)),
        ["TXN otherwise set"] = directory => Otherwise(Set(directory)),
        ["TXN then delete"] = directory => Then(Write(WriteKind.Delete, $"{directory}/a")),
        ["TXN otherwise delete"] = directory => Otherwise(Write(WriteKind.Delete, $"{directory}/a")),
        ["TXN then append"] = directory => Then(Write(WriteKind.Append, directory)),
        ["TXN otherwise append"] = directory => Otherwise(Write(WriteKind.Append, directory)),
        ["TXN then add"] = directory => Then(Write(WriteKind.Add, $"{directory}/n")),
        ["TXN otherwise add"] = directory => Otherwise(Write(WriteKind.Add, $"{directory}/n")),
        ["TXN then revoke"] = directory => Then(Write(WriteKind.Delete, LeaseOf(directory))),
        ["TXN otherwise revoke"] = directory => Otherwise(Write(WriteKind.Delete, LeaseOf(directory))),
        ["TXN read"] = directory => Commit(new() { Then = { Set("/own") }, Reads = { $"{directory}/a" } }),
        ["TXN compare"] = directory => Commit(new()
        {
            Compares = { new TransactionCompare { Path = $"{directory}/a", Kind = (int)CompareKind.Value } },
            Then = { Set("/own") },
        }),
    };

    private readonly LogLines _log = new();
    private GatewayHost _host = null!;

    public static TheoryData<string> Names => [.. Requests.Keys];

    private static IEnumerable<string> Writes => Requests.Keys.Where(name => name.Split(' ')[0] is "SET" or "DEL" or "TXN");

    private SingleNodeStore Store => _host.Store;

    public async Task InitializeAsync()
    {
        _host = await GatewayHost.StartAsync(
            options =>
            {
                options.ReadWriteSecret = "rw";
                options.ReadOnlySecret = "ro";
            },
            listen: options => options.UseTls(Cluster),
            services: services => services.AddSingleton<ILoggerProvider>(_log));
        Store.WallMs = WallMs;
        Permit(reads: [], writes: ["/own/**"]);
    }

    public async Task DisposeAsync()
    {
        await _host.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public void VerbTable_EachVerb_HasARequestHereOrTakesNoPath() => Assert.Equal(
        VerbTable.Numbers.Order(), Requests.Values.Select(request => request("/own").Verb).Union(VerbsWithoutAPath).Order());

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Request_PathIsOutsideTheTokensPatterns_IsDenied(string name)
    {
        WriteFiles();
        await using var client = await _host.ConnectAsync(Shop);

        await AssertFailAsync(Denial, client, "/owner", [name]);

        Assert.Null(await GetErrorAsync(client, Requests[name]("/own")));
        Assert.Equal(Writes.Contains(name) ? 1 : 0, _log.Of(Audit).Count());
    }

    [Fact]
    public async Task Read_TokenCoversOnlyAPartOfThePattern_IsDenied()
    {
        WriteFiles();
        Permit(reads: ["/own", "/own/*"], writes: []);
        await using var client = await _host.ConnectAsync(Shop);

        await AssertFailAsync(Denial, client, "/own/**", Requests.Keys.Except(Writes).Except(["SPACE"]));
    }

    [Theory]
    [InlineData("/owner", "/own/**")]
    [InlineData("/ctl/own", "/**")]
    [InlineData("/own")]
    public async Task Write_TokenMayOnlyReadTheFileOrIsNoOperator_IsDenied(string directory, params string[] writes)
    {
        WriteFiles();
        Permit(reads: ["/**"], writes);
        await using var client = await _host.ConnectAsync(Shop);

        // A password adds nothing to a token.
        await client.CallAsync(Access("rw"));

        await AssertFailAsync(Denial, client, directory, Writes.Except(["TXN read", "TXN compare"]));
    }

    [Fact]
    public async Task Request_WithoutItsPassword_IsDenied()
    {
        WriteFiles();
        await using var client = await _host.ConnectAsync(Cluster);

        await AssertFailAsync(Denial, client, "/own", Requests.Keys);
        foreach (var verb in VerbTable.Numbers.Except([DoozerVerb.Revision, DoozerVerb.Self]))
        {
            Assert.Equal((verb, Denial), (verb, await GetErrorAsync(client, Ask(verb))));
        }

        await client.CallAsync(Access("ro"));
        await AssertFailAsync(Denial, client, "/own", Writes);
    }

    [Fact]
    public async Task Request_NoMajorityHasConfirmedTheToken_ReachesNothingNewer()
    {
        LoseMajority();
        await using var client = await _host.ConnectAsync(Shop);
        Assert.Null(await GetErrorAsync(client, Requests["WATCH"]("/own")));

        WriteFiles();

        await AssertFailAsync("unavailable", client, "/own", Requests.Keys.Except(["WATCH"]));
        Assert.NotNull(await GetErrorAsync(client, Call(DoozerVerb.Follow, new FollowCall { Stream = Stream, Credit = 64 })));
        Assert.NotNull(await GetErrorAsync(client, Call(DoozerVerb.Lease, new LeaseCall { Leases = { 1 }, Prolong = true })));
    }

    [Fact]
    public async Task Read_WithoutAMajority_IsNotAnsweredFromLocalState()
    {
        WriteFiles();
        await using var client = await _host.ConnectAsync(Shop);
        await client.CallAsync(Ask(DoozerVerb.Revision));

        LoseMajority();

        var reads = Requests.Keys.Except(Writes)
            .Where(name => name.Split(' ')[^1] is not ("past" or "local" or "WAIT" or "WATCH" or "FOLLOW"));
        await AssertFailAsync("unavailable", client, "/own", reads);
        await AssertFailAsync("unavailable", client, "/", ["GETDIR", "READ names"]);
        Assert.NotNull(await GetErrorAsync(client, Ask(DoozerVerb.Revision)));
        Assert.NotNull(await GetErrorAsync(client, Ask(DoozerVerb.Usage)));
        Assert.NotNull(await GetErrorAsync(client, Ask(DoozerVerb.Stat, "/")));
        Assert.NotNull(await GetErrorAsync(client, Read(ReadKind.Stat, "/")));
        Assert.NotNull(await GetErrorAsync(client, Read(ReadKind.Position, "/")));
    }

    [Fact]
    public async Task Listing_AboveTheTokensFiles_HidesOtherNames()
    {
        WriteFiles();
        await using var client = await _host.ConnectAsync(Shop);

        Assert.Equal(1, (await client.CallAsync(Ask(DoozerVerb.Stat, "/"))).Len);
        Assert.Equal("own", (await client.CallAsync(Requests["GETDIR"]("/"))).Path);
        Assert.Equal("own", (await client.CallAsync(Requests["GETDIR past"]("/"))).Path);
        Assert.Equal(1, ReadAnswer.Parser.ParseFrom(await CallAsync(Read(ReadKind.Stat, "/"))).Len);
        Assert.Equal(["own"], ReadAnswer.Parser.ParseFrom(await CallAsync(Read(ReadKind.Names, "/"))).Names);
        Assert.Equal(["own"], ReadAnswer.Parser.ParseFrom(await CallAsync(ReadBefore("/"))).Names);
        Assert.Equal("shop", UsageAnswer.Parser.ParseFrom(await CallAsync(Ask(DoozerVerb.Usage))).Tokens.Single().Name);
        Request[] scans = [Requests["SPACE"]("/"), Requests["SPACE"]("/**"), Requests["HISTORY"]("/own")];
        foreach (var scan in scans)
        {
            var text = (await CallAsync(scan)).ToStringUtf8();
            Assert.Contains("/own", text, StringComparison.Ordinal);
            Assert.DoesNotContain("/owner", text, StringComparison.Ordinal);
        }

        async Task<ByteString> CallAsync(Request request) => (await client.CallAsync(request)).Value;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Snapshot_OfTheTokensFiles_HasNoValueOrVersionOfOthers(bool withVersions)
    {
        Store.Set(ControlPaths.VersionedDirectories, "/own\n/owner\n");
        for (var i = 0; i < 2; i++)
        {
            Store.Set("/own/a", $"visible {i}");
            Store.Set("/owner/a", "hidden");
        }

        await using var client = await _host.ConnectAsync(Shop);
        var text = "";
        var request = Ask(DoozerVerb.Snapshot, "/own/**", offset: 0);
        request.Versions = withVersions;
        while (await client.CallAsync(request) is { HasErrCode: false } chunk)
        {
            text += chunk.Value.ToStringUtf8();
            request.Offset++;
        }

        Assert.Contains("visible 1", text, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watch_DeniedPatternIsAddedToAnOpenStream_DeliversNoneOfItsChanges()
    {
        WriteFiles();
        await using var client = await _host.ConnectAsync(Shop);
        await client.CallAsync(Requests["WATCH"]("/own"));
        var update = new WatchCall { Stream = Stream, Number = 2, Added = { Pattern("/own"), Pattern("/owner") } };
        var follow = Call(DoozerVerb.Follow, new FollowCall { Stream = Stream, Limit = 10, WaitMs = 5_000 });

        Assert.StartsWith(Denial, await GetErrorAsync(client, Call(DoozerVerb.Watch, update)), StringComparison.Ordinal);

        // A stream's name is valid only on its own connection.
        await using var other = await _host.ConnectAsync(Shop);
        Assert.NotNull(await GetErrorAsync(other, follow));
        Assert.Equal("/own/a", FollowAnswer.Parser.ParseFrom((await client.CallAsync(follow)).Value).Changes.Single().File.Path);
    }

    [Fact]
    public async Task Write_TokenClaimsAnotherAuthor_IsRecordedAndLimitedAsItsOwn()
    {
        await using var client = await _host.ConnectAsync(Shop);
        foreach (var name in new[] { "SET", "TXN then set", "TXN otherwise set" })
        {
            var request = Requests[name]("/own");
            request.Author = "another";
            Assert.Null(await GetErrorAsync(client, request));
            Assert.Equal("token:shop", Store.Current.GetEntry("/own/a")!.Author);
        }

        Store.Set(TokenLimits.PathOf("shop"), Encoding.UTF8.GetString(new TokenLimits(1).Encode()));

        var growing = Writes.Where(name => name.Split(' ')[^1] is "SET" or "set" or "append" or "add");
        await AssertFailAsync("limit exceeded", client, "/own/new", growing);
    }

    [Fact]
    public async Task Connection_TokenIsUnknown_IsRejectedAndAudited()
    {
        await using var client = await _host.ConnectAsync(ClusterIdentity.FromToken(AccessToken.Create("shop", Cluster)));

        Assert.Equal(AccessToken.Unknown, (await client.ReceiveAsync()).ErrDetail);
        Assert.Single(_log.Of(Audit));
    }

    [Fact]
    public async Task Connection_SecretIsWrong_IsRejectedAndAudited()
    {
        // This client trusts the node, but presents another secret.
        var identity = ClusterIdentity.FromSecret($"{ClusterSecret.Create()},{Secret}");

        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await using var client = await _host.ConnectAsync(identity);
            await client.CallAsync(Ask(DoozerVerb.Self));
        });

        Assert.Single(_log.Of(Audit));
    }

    [Theory]
    [InlineData(DoozerVerb.History, 9)]
    [InlineData(DoozerVerb.Snapshot, 0)]
    public async Task Versions_TokenCoversAPartOfTheirDirectory_OmitTheOtherFiles(int verb, int offset)
    {
        Permit(reads: ["/own/v*"], writes: []);
        Store.Set(ControlPaths.VersionedDirectories, "/own\n");
        Store.Set("/own/visible", "");
        Store.Set("/own/hidden", "");
        Store.Delete("/own/hidden");
        await using var client = await _host.ConnectAsync(Shop);
        var request = Ask(verb, "/own/v*", offset: offset);
        request.Versions = true;

        var text = (await client.CallAsync(request)).Value.ToStringUtf8();

        Assert.Contains("visible", text, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ReadKind.Names)]
    [InlineData(ReadKind.Stat)]
    public async Task Listing_AboveTheTokensFilesAtARevision_OmitsLaterNames(int kind)
    {
        WriteFiles();
        Permit(reads: ["/own/**", "/later/**"], writes: []);
        Store.Set("/later/a", "");
        await using var client = await _host.ConnectAsync(Shop);

        var answer = ReadAnswer.Parser.ParseFrom((await client.CallAsync(Read(kind, "/", ReadConsistency.At))).Value);

        Assert.Equal(1, answer.Len + answer.Names.Count);
    }

    [Theory]
    [InlineData(DoozerVerb.Wait)]
    [InlineData(DoozerVerb.History)]
    public async Task Request_ForAFutureRevision_WaitsOnTheTokensAccount(int verb)
    {
        var memory = Store.WatchMemory.For(new("shop", IsCoordination: false));
        await using var client = await _host.ConnectAsync(Shop);

        await client.SendAsync(Ask(verb, "/own/*", Store.Current.Revision.Next.Value));
        await Testing.Wait.UntilAsync(() => memory.Used > 0, "the watch is charged to the token");
        Store.Set("/own/later", "later");

        Assert.Contains("later", (await client.ReceiveAsync()).Value.ToStringUtf8(), StringComparison.Ordinal);
    }

    private void Permit(string[] reads, string[] writes) =>
        Store.Set(AccessEntry.PathOf("shop"), new AccessEntry(Token.Key, reads, writes, false).ToString());

    private void WriteFiles()
    {
        Store.Set(AccessEntry.PathOf("other"), new AccessEntry("key", [], ["/owner/**"], false).ToString());
        Store.Set(LeaseOf("/own"), "60000 worker [token shop]");
        Store.Set(LeaseOf("/owner"), "60000 worker [token other]");
        Store.Set("/ctl/own/a", "hidden");
        Store.Set("/owner/a", "hidden");
        Assert.Equal(Written, Store.Set("/own/a", "own"));
    }

    private void LoseMajority() => Store.OnRead = (read, _) =>
        read.Consistency == ReadConsistency.Linearizable ? throw new DoozerUnavailableException("no quorum") : Task.CompletedTask;

    private async Task AssertFailAsync(string cause, RawClient client, string directory, IEnumerable<string> names)
    {
        var revision = Store.Current.Revision;
        foreach (var name in names)
        {
            var error = await GetErrorAsync(client, Requests[name](directory));
            Assert.True(error?.StartsWith(cause, StringComparison.Ordinal), $"{name}: {error ?? "served"}");
        }

        Assert.Equal(revision, Store.Current.Revision);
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

    private static Request Commit(TransactionCall call) => Call(DoozerVerb.Transaction, call);

    private static Request Read(int kind, string path, ReadConsistency consistency = ReadConsistency.Linearizable) => Call(
        DoozerVerb.Read,
        new ReadCall { Kind = kind, Path = path, TimeMs = WallMs, Consistency = (int)consistency, Revision = Written });

    private static Request ReadBefore(string directory) =>
        Call(DoozerVerb.Read, new ReadCall { Kind = ReadKind.Names, Path = directory, Before = "z" });

    private static Request Then(TransactionWrite write) => Commit(new() { Then = { Set("/own"), write } });

    /// <summary>Returns a transaction whose condition fails.</summary>
    private static Request Otherwise(TransactionWrite write) => Commit(new()
    {
        Compares = { new TransactionCompare { Path = "/own/a", Kind = (int)CompareKind.At, Revision = 1 } },
        Then = { Set("/own") },
        Otherwise = { write },
    });

    private static TransactionWrite Set(string directory) => Write(WriteKind.Set, $"{directory}/a");

    private static TransactionWrite Write(WriteKind kind, string path) =>
        new() { Kind = (int)kind, Path = path, Value = ByteString.CopyFromUtf8(kind == WriteKind.Add ? "1" : "") };

    private static string LeaseOf(string directory) => new LeaseId(directory == "/own" ? 1 : 2).Path;

    private static WatchedPattern Pattern(string directory) => new() { Glob = $"{directory}/*", From = 1 };
}
