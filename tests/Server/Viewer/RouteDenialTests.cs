using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Sends a request for each HTTP route as every caller that must be denied, and as one that must be served.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class RouteDenialTests : TenantSiteTest
{
    private const string Audit = "Orleans.Doozer.Audit";
    private static readonly LeaseId OwnLease = new(1);
    private static readonly LeaseId OtherLease = new(2);

    private static readonly string[] PublicRoutes =
    [
        "/livez", "/readyz", "/api", "/api/session", "/api/{**name}", "/{**name}", "/", "/tree/{**path}", "/history/{**path}",
        "/events", "/locks", "/jobs", "/streams", "/services", "/tokens", "/cluster", "/paxos", "/space", "/charts", "/signin",
    ];

    // A row has a method, an address and a body. DIR is a tenant's directory, REV its file's revision, and LEASE its lease.
    // TENANT is its service, and NEW is a change that the token may make.
    private static readonly Dictionary<string, Rule> Rows = new()
    {
        ["GET /api/file?path=DIR/a"] = Rule.OwnFiles,
        ["GET /api/file?path=DIR/a&revision=REV"] = Rule.OwnFiles,
        ["GET /api/raw?path=DIR/a"] = Rule.OwnFiles,
        ["GET /api/raw?path=DIR/a&revision=REV"] = Rule.OwnFiles,
        ["GET /api/tree?path=DIR&values=true"] = Rule.OwnFiles,
        ["GET /api/tree?path=DIR&revision=REV"] = Rule.OwnFiles,
        ["GET /api/space?path=DIR"] = Rule.OwnFiles,
        ["GET /api/history?path=DIR/a"] = Rule.OwnFiles,
        ["GET /api/log?path=DIR"] = Rule.OwnFiles,
        ["GET /api/compare?path=DIR&revision=6&values=true"] = Rule.OwnFiles,
        ["GET /api/compare?path=DIR&since=0"] = Rule.OwnFiles,
        ["GET /api/find?glob=DIR/*&values=true"] = Rule.Search,
        ["GET /api/find?glob=DIR/*&revision=REV"] = Rule.Search,
        ["GET /api/find?glob=DIR/*&ignoreCase=true"] = Rule.Search,
        ["GET /api/changes?glob=DIR/*"] = Rule.Search,
        ["GET /api/events?glob=DIR/*"] = Rule.Search,
        ["GET /api/events?glob=DIR/*&from=1&wait=60"] = Rule.Search,
        ["GET /api/changes"] = Rule.Search,
        ["GET /api/events"] = Rule.Search,
        ["GET /api/jobs"] = Rule.Search,
        ["GET /api/warnings"] = Rule.Search,
        ["GET /api/stream-totals"] = Rule.Search,
        ["GET /api/streams"] = Rule.Search,
        ["GET /api/streams?service=TENANT"] = Rule.Search,
        ["GET /api/stream?service=TENANT&provider=events&stream=orders/1"] = Rule.OwnFiles,
        ["GET /api/batch?path=/orleans-stream/TENANT/events/failed/0/1"] = Rule.OwnFiles,
        ["GET /api/tree"] = Rule.Filtered,
        ["GET /api/tree?offset=1&revision=REV"] = Rule.Filtered,
        ["GET /api/tree?after=d"] = Rule.Filtered,
        ["GET /api/space"] = Rule.Filtered,
        ["GET /api/space?path=/**"] = Rule.Filtered,
        ["GET /api/tokens"] = Rule.Filtered,
        ["GET /api/filter?text=a"] = Rule.AnyToken,
        ["GET /metrics"] = Rule.AnyToken,
        ["GET /api/cluster"] = Rule.NoToken,
        ["GET /api/series"] = Rule.NoToken,
        ["GET /api/locks"] = Rule.NoToken,
        ["GET /api/live"] = Rule.Socket,
        ["PUT /api/file?path=DIR/a {'revision':REV,'encoding':'text','value':'new'}"] = Rule.OwnFiles,
        ["PUT /api/raw?path=DIR/a&revision=REV 'new'"] = Rule.OwnFiles,
        ["DELETE /api/file?path=DIR/a&revision=REV"] = Rule.OwnFiles,
        ["POST /api/transaction {'changes':[NEW,{'path':'DIR/a','revision':REV,'value':'new'}]}"] = Rule.OwnFiles,
        ["POST /api/transaction {'changes':[NEW,{'path':'DIR/a','revision':REV,'delete':true}]}"] = Rule.OwnFiles,
        ["POST /api/transaction {'changes':[NEW],'checks':[{'path':'DIR/a','revision':REV}]}"] = Rule.OwnFiles,
        ["POST /api/restore {'revision':REV,'files':[{'path':'DIR/a','revision':REV}]}"] = Rule.OwnFiles,
        ["POST /api/rollback {'path':'DIR','revision':6}"] = Rule.OwnFiles,
        ["POST /api/job?path=/jobDIR/state&command=pause"] = Rule.OwnFiles,
        ["POST /api/job?path=/jobDIR/state&command=run"] = Rule.OwnFiles,

        // The job is not paused, so this command writes nothing.
        ["POST /api/job?path=/jobDIR/state&command=resume"] = Rule.OwnFiles,
        ["POST /api/batch?path=/orleans-stream/TENANT/events/failed/0/1&command=retry"] = Rule.OwnFiles,
        ["POST /api/batch?path=/orleans-stream/TENANT/events/failed/0/1&command=discard"] = Rule.OwnFiles,
        ["POST /api/stream?service=TENANT&provider=events&stream=orders/1&command=retry"] = Rule.OwnFiles,
        ["POST /api/stream?service=TENANT&provider=events&stream=orders/1&command=discard"] = Rule.OwnFiles,
        ["POST /api/streams?service=TENANT&command=retry"] = Rule.OwnFiles,
        ["POST /api/streams?service=TENANT&command=discard"] = Rule.OwnFiles,
        ["POST /api/lease"] = Rule.AnyToken,
        ["PUT /api/lease?lease=LEASE"] = Rule.AnyToken,
        ["DELETE /api/lease?lease=LEASE"] = Rule.OwnFiles,
    };

    public RouteDenialTests()
    {
        Store.Set(OwnLease.Path, "60000 worker [token shop]");
        Store.Set(OtherLease.Path, "60000 worker [token other]");
        Store.Set("/orleans-stream/own/events/failed/0/1", "batch/1 orders 1 0\nvisible");
        Store.Set("/orleans-stream/owner/events/failed/0/1", $"batch/1 orders 1 0\n{Hidden}");
        Store.Set($"/orleans-stream/owner/{Hidden}/failed/0/2", "batch/1 orders 2 0\nevents");
    }

    /// <summary>The way in which a route treats an access token.</summary>
    private enum Rule
    {
        /// <summary>It denies a request for another tenant's files.</summary>
        OwnFiles,

        /// <summary>It denies such a request to a program, and filters the result for a browser.</summary>
        Search,

        /// <summary>It always filters the result.</summary>
        Filtered,

        AnyToken,
        NoToken,

        /// <summary>It serves only a browser; see <see cref="FeedDenialTests"/>.</summary>
        Socket,
    }

    public static TheoryData<string> All => [.. Rows.Keys];

    public static TheoryData<string> Writes => [.. Rows.Keys.Where(IsWrite)];

    [Fact]
    public async Task Server_EachRoute_HasARowHereOrIsPublic()
    {
        await using var app = ViewerHost.Build(Site.Shown, new(), web => web.UseKestrelCore(), null, null);

        var routes =
            from route in ((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints).Cast<RouteEndpoint>()
            where !PublicRoutes.Contains(route.RoutePattern.RawText)
            from method in route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["GET"]
            where method != "HEAD"
            select $"{method} {route.RoutePattern.RawText}";

        Assert.Equal(routes.Order(), Rows.Keys.Select(row => string.Join(' ', row.Split(' ', '?')[..2])).Distinct().Order());
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Request_WithoutValidCredentials_IsDenied(string row)
    {
        await Site.GetSessionAsync();
        await AssertDeniedAsync("signIn", row, "/own");
        await AssertDeniedAsync("signIn", row, "/own", Bearer("guess"));
        Assert.Contains(Log.Of(Audit), line => IsRefusal(line, "web UI", "a wrong secret"));
        await AssertDeniedAsync("host", row, "/own", Bearer(Site.WriteSecret), ("Host", "other.example"));

        await SignInAsync(Token);
        var inSecondStore = row.Replace(" /", " /stores/second/", StringComparison.Ordinal);
        await AssertDeniedAsync("token", inSecondStore, "/own", Bearer(Token));
        await AssertDeniedAsync("token", inSecondStore, "/own");

        // The node learns only from a quorum that the token was replaced by another of the same name.
        Store.OnRead = (read, _) =>
        {
            if (read.Consistency == ReadConsistency.Linearizable)
            {
                Store.OnRead = null;
                Store.Set(AccessEntry.PathOf(Token.Name), new AccessEntry("another", [], ["/**"], false).ToString());
            }

            return Task.CompletedTask;
        };
        using var replaced = await SendAsync(row, "/own");
        Assert.Equal(HttpStatusCode.Unauthorized, replaced.StatusCode);
        await AssertDeniedAsync("signIn", row, "/own", Bearer(Token));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Request_WithAToken_ReachesOnlyItsOwnFiles(string row)
    {
        var rule = Rows[row];
        await SignInAsync(Token);
        if (rule is Rule.Search or Rule.Filtered)
        {
            Assert.Contains(Hidden, await ReadAsync(row, "/owner", Bearer(Site.ReadSecret)), StringComparison.Ordinal);
            Assert.DoesNotContain(Hidden, await ReadAsync(row, "/owner"), StringComparison.Ordinal);
        }

        if (rule is Rule.OwnFiles or Rule.NoToken)
        {
            await AssertDeniedAsync("token", row, "/owner");
        }

        if (rule is not (Rule.Filtered or Rule.AnyToken))
        {
            await AssertDeniedAsync("token", row, "/owner", Bearer(Token));
        }

        if (rule is Rule.NoToken)
        {
            await ReadAsync(row, "/own", Bearer(Site.ReadSecret));
        }
        else if (rule is not Rule.Socket)
        {
            var reply = await ReadAsync(row, "/own", rule is Rule.Search ? [] : [Bearer(Token)]);
            Assert.DoesNotContain(Hidden, reply, StringComparison.Ordinal);
        }
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Write_ByAReaderOrAnotherSite_IsDenied(string row)
    {
        Permit(reads: ["/**"], writes: []);
        await AssertDeniedAsync("readOnly", row, "/own", Bearer(Token));
        await AssertDeniedAsync("readOnly", row, "/own", Bearer(Site.ReadSecret));
        await SignInAsync(Site.ReadSecret);
        await AssertDeniedAsync("readOnly", row, "/own");

        await SignInAsync(Site.WriteSecret);
        await AssertDeniedAsync("origin", row, "/own", ("Origin", "http://other.example"));
        await AssertDeniedAsync("csrf", row, "/own", (ViewerHost.CsrfHeader, "wrong"));
        await ReadAsync(row, "/own");
    }

    [Fact]
    public async Task Write_TokenMayOnlyReadTheFileOrIsNoOperator_IsDenied()
    {
        Permit(reads: ["/**"], writes: ["/own/**", "/ctl/**"]);
        foreach (var row in Rows.Keys.Where(row => IsWrite(row) && Rows[row] == Rule.OwnFiles && !Has(row, "checks")))
        {
            await AssertDeniedAsync("token", row, "/owner", Bearer(Token));
            var code = Has(row, "restore") || Has(row, "rollback") ? "badRequest" : "token";
            await AssertDeniedAsync(code, row, "/ctl/own", Bearer(Token));
        }
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Write_Denied_IsAudited(string row)
    {
        await AssertDeniedAsync("readOnly", row, "/own", Bearer(Site.ReadSecret));
        Assert.Matches(@"^127\.0\.0\.1 .*web UI .*refused: a write", Assert.Single(Log.Of(Audit)));

        using var response = await SendAsync(row, "/owner", Bearer(Token));

        var lines = Log.Of(Audit).Count(line => IsRefusal(line, "token 'shop'", "a write"));
        Assert.Equal(Rows[row] == Rule.OwnFiles ? 1 : 0, lines);
    }

    [Fact]
    public async Task SignInAndWrite_WithoutTheSecret_AreAuditedWithoutTheirText()
    {
        await Site.SignInAsync("guess");
        await AssertDeniedAsync("signIn", "PUT /api/raw?path=DIR/a&revision=REV 'new'", "/own");
        await AssertDeniedAsync("signIn", "PUT /api/raw?path=DIR/a%0Aline&revision=REV 'new'", "/own");

        Assert.Equal(["a wrong secret", "a write to /own/a", "a write"], Log.Of(Audit).Select(line => line.Split(": ", 2)[1]));
    }

    [Fact]
    public async Task Token_WrongSecretAfterTheCorrectOne_IsDenied()
    {
        await ReadAsync("GET /api/file?path=DIR/a", "/own", Bearer(Token));

        var wrong = Token with { Secret = ClusterSecret.Create() };

        await AssertDeniedAsync("signIn", "GET /api/file?path=DIR/a", "/own", Bearer(wrong));
        Assert.Contains(Log.Of(Audit), line => IsRefusal(line, "web UI", "a wrong secret"));
    }

    [Fact]
    public async Task Write_TokenHasAQuota_IsChargedToIt()
    {
        Store.Set(TokenLimits.PathOf(Token.Name), Encoding.UTF8.GetString(new TokenLimits(1).Encode()));
        foreach (var row in Rows.Keys.Where(row => Has(row, "'new'") || Has(row, "restore")))
        {
            await AssertDeniedAsync("limit", row, "/own", Bearer(Token));
        }
    }

    [Fact]
    public async Task Lease_GrantedToAToken_IsRevokedByIt()
    {
        using var granted = JsonDocument.Parse(await ReadAsync("POST /api/lease", "/own", Bearer(Token)));
        Assert.True(LeaseId.TryParse(granted.RootElement.GetProperty("lease").GetString(), out var lease));
        Assert.True(Store.Current.Stat(lease.Path).Exists);

        await ReadAsync($"DELETE /api/lease?lease={lease}", "/own", Bearer(Token));

        Assert.False(Store.Current.Stat(lease.Path).Exists);
    }

    [Theory]
    [InlineData("GET /api/log?path=DIR")]
    [InlineData("GET /api/compare?path=DIR&revision=6")]
    [InlineData("GET /api/find?glob=DIR/**")]
    [InlineData("GET /api/changes?glob=DIR/**")]
    [InlineData("GET /api/events?glob=DIR/**")]
    [InlineData("POST /api/restore {'revision':6,'files':[{'path':'DIR/deep/missing','revision':0}]}")]
    public async Task Request_TokenCoversOnlyTheTopOfTheDirectory_IsDenied(string row)
    {
        Permit(reads: ["/owner", "/owner/*"], writes: ["/own/**"]);

        await AssertDeniedAsync("token", row, "/owner", Bearer(Token));
    }

    [Theory]
    [InlineData(true, HttpStatusCode.OK)]
    [InlineData(false, HttpStatusCode.Forbidden)]
    public async Task LongPoll_PermissionIsWithdrawnWhileItWaits_SeesNoLaterWrite(bool isBrowser, HttpStatusCode status)
    {
        await SignInAsync(Token);
        var poll = SendAsync("GET /api/events?glob=DIR/*&wait=60", "/own", isBrowser ? [] : [Bearer(Token)]);
        await Store.Watching.UntilAsync(1);

        Permit(reads: ["/elsewhere/**"], writes: []);
        Store.Set("/own/a", Hidden);

        using var response = await poll;
        Assert.Equal(status, response.StatusCode);
        Assert.DoesNotContain(Hidden, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_TokenHasAWeakSecret_IsUnauthorized()
    {
        using var response = await Site.GetAsync("/api/tree", Bearer("shop:" + new string('a', 32)));

        Assert.Equal(401, (int)response.StatusCode);
    }

    [Fact]
    public async Task Compare_TokenCoversOnlyThePathsBelowAFile_OmitsThatFile()
    {
        const string Row = "GET /api/compare?path=DIR/a&revision=6&values=true";
        Permit(reads: ["/owner/a/*/**"], writes: []);

        Assert.Contains(Hidden, await ReadAsync(Row, "/owner", Bearer(Site.ReadSecret)), StringComparison.Ordinal);
        Assert.DoesNotContain(Hidden, await ReadAsync(Row, "/owner", Bearer(Token)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET /api/history?path=DIR", "/owner")]
    [InlineData("GET /api/log?path=DIR/hidden", "/owner/hidden/*/**")]
    [InlineData("GET /api/tree?path=DIR&values=true", "/owner/a/*")]
    public async Task Read_TokenCoversOnlyAParentOrChildOfAVersionedFile_OmitsThatFile(string row, string pattern)
    {
        Store.Set(ControlPaths.VersionedDirectories, "/owner\n");
        Store.Set("/owner/hidden", Hidden);
        Store.Set("/owner/b", "visible");
        Permit(reads: [pattern, "/owner/b"], writes: []);

        Assert.DoesNotContain(Hidden, await ReadAsync(row, "/owner", Bearer(Token)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Space_TokenCoversOnlyThePathsBelowAFile_OmitsItsSize()
    {
        const string Row = "GET /api/space?path=DIR/a";
        Store.Set("/owner/a", new('x', 77_700));
        Permit(reads: ["/owner/a/*/**"], writes: []);

        Assert.Matches(@"7\d{4}", await ReadAsync(Row, "/owner", Bearer(Site.ReadSecret)));
        Assert.DoesNotMatch(@"7\d{4}", await ReadAsync(Row, "/owner", Bearer(Token)));
    }

    [Fact]
    public async Task Tree_TokenCoversOnlyADirectorysName_CountsNothingInIt()
    {
        Permit(reads: ["/*"], writes: []);
        await SignInAsync(Token);

        var entries = (await Site.GetJsonAsync("/api/tree")).GetProperty("entries").EnumerateArray();

        Assert.Equal([0], entries.Select(entry => entry.GetProperty("length").GetInt32()).Distinct());
    }

    [Fact]
    public async Task Tokens_CallerMayNotReadARenewedEntry_OmitsItsPermissions()
    {
        Store.Set(AccessEntry.RenewedPathOf(Hidden), new AccessEntry("next", ["/renewed"], [], false).ToString());
        Permit(reads: [AccessEntry.PathOf(Hidden), TokenLimits.PathOf(Hidden)], writes: []);

        Assert.Contains("/renewed", await ReadAsync("GET /api/tokens", "", Bearer(Site.ReadSecret)), StringComparison.Ordinal);
        var reply = await ReadAsync("GET /api/tokens", "", Bearer(Token));

        Assert.Equal((true, false), (Has(reply, Hidden), Has(reply, "/renewed")));
    }

    [Fact]
    public async Task Session_OfAVisitorOrAToken_DescribesOnlyWhatItMayUse()
    {
        Assert.DoesNotMatch("\"(stores|node)\"", (await Site.GetSessionAsync()).GetRawText());
        await SignInAsync(Token);

        var session = await Site.GetSessionAsync();

        Assert.Equal("default", session.GetProperty("stores").EnumerateArray().Single().GetString());
        Assert.Equal("series", session.GetProperty("feeds").EnumerateArray().Single().GetString());
        Assert.False((await Site.GetJsonAsync("/stores/second/api/session")).TryGetProperty("revision", out _));
    }

    [Fact]
    public async Task Session_TokenIsRemovedAndAddedAgain_StaysClosed()
    {
        await SignInAsync(Token);
        Store.Delete(AccessEntry.PathOf(Token.Name));
        await Site.GetSessionAsync();
        Permit(reads: ["/**"], writes: []);

        await AssertDeniedAsync("signIn", "GET /api/tree", "/own");
    }

    [Fact]
    public async Task Token_WithoutPermissions_NeitherSignsInNorScrapes()
    {
        Permit(reads: [], writes: []);

        Assert.Equal(HttpStatusCode.Forbidden, await Site.SignInAsync($"{Token}"));
        await AssertDeniedAsync("signIn", "GET /metrics", "/own", Bearer(Token));
    }

    [Fact]
    public async Task Locks_TokenMayReadOnlyTheControlFiles_IsDenied()
    {
        Permit(reads: ["/ctl/**"], writes: []);
        await SignInAsync(Token);

        await AssertDeniedAsync("token", "GET /api/locks", "/own");
    }

    [Fact]
    public async Task LongPoll_OfAToken_IsChargedToIt()
    {
        var poll = ReadAsync("GET /api/events?glob=DIR/*&wait=60", "/own", Bearer(Token));
        var memory = Store.WatchMemory.For(new(Token.Name, IsCoordination: false));

        await Wait.UntilAsync(() => memory.Used > 0, "the watch is charged to the token");
        Store.Set("/own/a", "changed");

        Assert.Contains("changed", await poll, StringComparison.Ordinal);
    }

    private static bool IsWrite(string row) => !row.StartsWith("GET", StringComparison.Ordinal);

    private static bool Has(string text, string part) => text.Contains(part, StringComparison.Ordinal);

    private static bool IsRefusal(string line, string caller, string cause) =>
        Has(line, "127.0.0.1 ") && Has(line, caller) && Has(line, $"refused: {cause}");

    private async Task AssertDeniedAsync(string code, string row, string directory, params (string, string)[] headers)
    {
        var revision = Store.Current.Revision;
        var status = code switch
        {
            "signIn" => HttpStatusCode.Unauthorized,
            "badRequest" => HttpStatusCode.BadRequest,
            "limit" => HttpStatusCode.RequestEntityTooLarge,
            _ => HttpStatusCode.Forbidden,
        };

        using var response = await SendAsync(row, directory, headers);

        var error = await AccessTests.RequireRefusalAsync(response, status, code);
        Assert.DoesNotContain(Hidden, error.GetRawText(), StringComparison.Ordinal);
        Assert.Equal(revision, Store.Current.Revision);
        if (!IsWrite(row) && !Has(row, "/api/live"))
        {
            using var head = await SendAsync("HEAD" + row["GET".Length..], directory, headers);
            Assert.Equal(status, head.StatusCode);
        }
    }

    private async Task<string> ReadAsync(string row, string directory, params (string, string)[] headers)
    {
        using var response = await SendAsync(row, directory, headers);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return text;
    }

    private Task<HttpResponseMessage> SendAsync(string row, string directory, params (string, string)[] headers)
    {
        var parts = new StringBuilder(row)
            .Replace("NEW", "{'path':'/own/new','revision':0,'value':''}")
            .Replace("DIR", directory)
            .Replace("TENANT", directory.TrimStart('/').Replace('/', '-'))
            .Replace("REV", Store.Current.Stat($"{directory}/a").Revision.ToString())
            .Replace("LEASE", (directory == "/own" ? OwnLease : OtherLease).ToString())
            .Replace('\'', '"')
            .ToString().Split(' ');
        object? body = parts is [_, _, var json] ? JsonSerializer.Deserialize<JsonElement>(json) : null;
        return Site.SendAsync(new(parts[0]), parts[1], body, headers);
    }
}
