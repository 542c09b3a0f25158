using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Access;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class AccessTests(OneNode one)
{
    [Fact]
    public async Task Page_WithoutSecrets_ReadsAndWritesNothing()
    {
        await using var site = await Site.StartAsync(one.Node);
        var session = await site.GetSessionAsync();
        Assert.Equal("read", session.GetProperty("access").GetString());
        Assert.False(session.GetProperty("canSignIn").GetBoolean());
        await site.GetJsonAsync("/api/tree");
        using var put = await site.SendAsync(HttpMethod.Put, "/api/file?path=/x", new { revision = 0, encoding = "text", value = "x" });
        await RequireRefusalAsync(put, HttpStatusCode.Forbidden, "readOnly");
        Assert.Equal(HttpStatusCode.Unauthorized, await site.SignInAsync(""));
    }

    [Fact]
    public async Task Page_BehindAProxyWithoutSecrets_IsRefused()
    {
        await using var site = await Site.StartAsync(one.Node);
        foreach (var address in new[] { "/api/tree", "/", "/api/session", "/metrics" })
        {
            using var response = await site.GetAsync(address, ("X-Forwarded-For", "192.0.2.1"));
            await RequireRefusalAsync(response, HttpStatusCode.Forbidden, "remote");
        }
    }

    [Theory]
    [InlineData("192.0.2.1", false, null, AccessLevel.None)]
    [InlineData("192.0.2.1", true, null, AccessLevel.Read)]
    [InlineData("192.0.2.1", true, "ro", AccessLevel.None)]
    [InlineData("127.0.0.1", false, null, AccessLevel.Read)]
    [InlineData("::1", false, null, AccessLevel.Read)]
    [InlineData("::ffff:127.0.0.1", false, null, AccessLevel.Read)]
    [InlineData("127.0.0.1", false, "ro", AccessLevel.None)]
    [InlineData(null, false, null, AccessLevel.None)]
    internal void Rights_AnonymousUser_DependOnAddressAndSecrets(string? remote, bool allowed, string? readSecret, AccessLevel expected)
    {
        using var node = new ViewerNode();
        var rights = new AccessPolicy(
            new() { AllowRemote = allowed, ReadOnlySecret = readSecret }, new(node, null!), new(TimeProvider.System), new(NullLoggerFactory.Instance));
        var context = new DefaultHttpContext();
        context.Connection.RemoteIpAddress = remote is null ? null : IPAddress.Parse(remote);
        Assert.Equal(expected, rights.Anonymous(context).Level);
    }

    /// <summary>The error tells a rejected user which secret to send and where it is configured.</summary>
    [Theory]
    [InlineData(null, null, false, AccessLevel.Read, "start the node with DOOZER_SECRET, then")]
    [InlineData(null, null, true, AccessLevel.Read, "with this node's DOOZER_SECRET, or")]
    [InlineData("w", null, false, AccessLevel.Read, "with this node's DOOZER_RWSECRET, or")]
    [InlineData("w", "r", true, AccessLevel.Read, "with this node's DOOZER_ROSECRET or DOOZER_RWSECRET, or")]
    [InlineData(null, "r", true, AccessLevel.Write, "with this node's DOOZER_SECRET, or")]
    [InlineData(null, "r", false, AccessLevel.Write, "start the node with DOOZER_SECRET, then")]
    internal void Remedy_ByConfiguredSecrets_NamesTheOnesToSend(string? readWrite, string? readOnly, bool isPrivate, AccessLevel needed, string expected)
    {
        var options = new DoozerViewerOptions { ReadWriteSecret = readWrite, ReadOnlySecret = readOnly, Cluster = isPrivate ? ClusterIdentity.FromSecret(ClusterSecret.Create()) : null };

        Assert.Contains(expected, new AccessPolicy(options, null!, null!, null!).RemedyFor(needed), StringComparison.Ordinal);
    }

    /// <summary>The rows are those of "Web UI access" in the manual.</summary>
    [Theory]
    [InlineData("", "local", "")]
    [InlineData("cluster", "cluster", "cluster")]
    [InlineData("rw", "rw", "rw")]
    [InlineData("ro", "ro", "")]
    [InlineData("cluster rw", "cluster rw", "rw")]
    [InlineData("cluster ro", "cluster ro", "cluster")]
    [InlineData("rw ro", "rw ro", "rw")]
    [InlineData("cluster rw ro", "rw ro", "rw")]
    public async Task Access_ByTheNodesSecrets_IsAsDocumented(string configured, string readers, string writers)
    {
        var secret = ClusterSecret.Create();
        var names = configured.Split(' ');
        await using var site = await Site.StartAsync(one.Node, options =>
        {
            options.Cluster = names.Contains("cluster") ? ClusterIdentity.FromSecret(secret) : null;
            options.ReadWriteSecret = names.Contains("rw") ? "rw" : null;
            options.ReadOnlySecret = names.Contains("ro") ? "ro" : null;
        });
        (string Name, (string, string) Header)[] callers =
        [
            ("local", ("Accept", "*/*")),
            ("proxied", ("X-Forwarded-For", "192.0.2.1")),
            ("forwarded", ("Forwarded", "for=192.0.2.1")),
            ("cluster", ("Authorization", $"Bearer {secret}")),
            ("rw", ("Authorization", "Bearer rw")),
            ("ro", ("Authorization", "Bearer ro")),
        ];
        Assert.Equal(readers.Split(' ').Contains("local"), (await site.GetSessionAsync()).TryGetProperty("node", out _));

        foreach (var (name, header) in callers)
        {
            using var read = await site.GetAsync("/api/tree", header);
            using var write = await site.SendAsync(HttpMethod.Put, $"/api/raw?path={one.NewDirectory()}&revision=0", "", header);

            Assert.Equal(
                (name, readers.Split(' ').Contains(name), writers == name),
                (name, read.IsSuccessStatusCode, write.IsSuccessStatusCode));
        }
    }

    [Fact]
    public async Task SignIn_WithMorePermissions_InvalidatesThePreviousSession()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        await site.SignInAsync(Site.ReadSecret);
        var before = CookieHeader(site);
        await site.SignInAsync(Site.WriteSecret);
        using var response = await new HttpClient().SendAsync(
            new(HttpMethod.Get, new Uri(site.Address, "/api/tree")) { Headers = { { "Cookie", before } } });
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
    }

    [Fact]
    public async Task Cookies_AfterSigningIn_AreInaccessibleToScriptsAndOtherSites()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        await site.GetSessionAsync();
        using var response = await site.SendAsync(HttpMethod.Post, "/api/session", new { secret = Site.WriteSecret });
        var cookies = response.Headers.GetValues("Set-Cookie").ToList();
        Assert.NotEmpty(cookies);
        Assert.All(cookies, cookie =>
        {
            Assert.Contains("httponly", cookie, StringComparison.OrdinalIgnoreCase);
            Assert.Contains("samesite=strict", cookie, StringComparison.OrdinalIgnoreCase);
            Assert.DoesNotContain(Site.WriteSecret, cookie, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Secret_AfterManyWrongOnes_IsDelayedButAccepted()
    {
        var time = new FakeTimeProvider();
        await using var site = await Site.StartWithSecretsAsync(one.Node, time: time);
        for (var i = 1; i < AuthenticationThrottle.FailuresPerSecond; i++)
        {
            using var wrong = await site.GetAsync("/api/tree", ("Authorization", $"Bearer guess {i}"));
            await RequireRefusalAsync(wrong, HttpStatusCode.Unauthorized, "signIn");
        }

        Assert.Equal(HttpStatusCode.Unauthorized, await site.SignInAsync("the last guess"));
        var right = site.GetAsync("/api/tree", ("Authorization", $"Bearer {Site.WriteSecret}"));
        using var probe = await site.GetAsync("/livez");
        Assert.Equal((HttpStatusCode.OK, false), (probe.StatusCode, right.IsCompleted));
        time.Advance(TimeSpan.FromSeconds(1));
        using var answer = await right;
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task SignOut_CookieWasCopied_InvalidatesTheCopyToo()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        await site.SignInAsync(Site.WriteSecret);
        var copy = CookieHeader(site);
        using (var before = await new HttpClient().SendAsync(Request(site, copy)))
        {
            Assert.Equal(HttpStatusCode.OK, before.StatusCode);
        }

        using (var signedOut = await site.SendAsync(HttpMethod.Delete, "/api/session"))
        {
            Assert.Equal(HttpStatusCode.OK, signedOut.StatusCode);
        }

        using var after = await new HttpClient().SendAsync(Request(site, copy));
        Assert.Equal(HttpStatusCode.Unauthorized, after.StatusCode);

        static HttpRequestMessage Request(Site site, string cookie) =>
            new(HttpMethod.Get, new Uri(site.Address, "/api/tree")) { Headers = { { "Cookie", cookie } } };
    }

    [Fact]
    public async Task Change_WithoutTheTokenOrWithThatOfAnotherSession_IsRefused()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var early = (await site.GetSessionAsync()).GetProperty("csrf").GetString()!;
        await site.SignInAsync(Site.WriteSecret);
        var path = one.NewDirectory() + "/x";
        foreach (var token in new[] { "", early, "nonsense" })
        {
            using var client = new HttpClient();
            using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(site.Address, $"/api/file?path={path}"))
            {
                Content = JsonContent.Create(new { revision = 0, encoding = "text", value = "x" }),
            };
            request.Headers.Add("Cookie", CookieHeader(site));
            request.Headers.Add(ViewerHost.CsrfHeader, token);
            using var response = await client.SendAsync(request);
            await RequireRefusalAsync(response, HttpStatusCode.Forbidden, "csrf");
        }
    }

    [Theory]
    [InlineData("http://evil.example")]
    [InlineData("https://localhost")]
    [InlineData("null")]
    [InlineData("http://127.0.0.1:1")]
    public async Task Change_CrossOrigin_IsRejected(string origin)
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        await site.SignInAsync(Site.WriteSecret);
        using var response = await site.SendAsync(HttpMethod.Delete, "/api/file?path=/ctl/name&revision=1", null, ("Origin", origin));
        await RequireRefusalAsync(response, HttpStatusCode.Forbidden, "origin");
        var refusal = await Assert.ThrowsAsync<HttpRequestException>(() => site.ConnectAsync(origin));
        Assert.Equal(HttpStatusCode.Forbidden, refusal.StatusCode);
    }

    [Fact]
    public async Task Host_NotAllowed_IsRejectedExceptForProbes()
    {
        await using var site = await Site.StartAsync(one.Node, options => options.HostNames.Add("doozer.example"));
        foreach (var address in new[] { "/", "/api/tree", "/api/session", "/metrics" })
        {
            using var response = await site.GetAsync(address, ("Host", "evil.example:8000"));
            await RequireRefusalAsync(response, HttpStatusCode.Forbidden, "host");
        }

        foreach (var host in new[] { "localhost", "127.0.0.1:9", "[::1]:9", "doozer.example", "DOOZER.example:80" })
        {
            using var response = await site.GetAsync("/api/tree", ("Host", host));
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }

        using var probe = await site.GetAsync("/livez", ("Host", "evil.example"));
        Assert.Equal(HttpStatusCode.OK, probe.StatusCode);
    }

    [Fact]
    public async Task Bearer_FromAnApiClient_NeedsNoCookieOrCsrfToken()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        var path = one.NewDirectory() + "/x";
        using (var metrics = await site.GetAsync("/metrics"))
        {
            var refusal = await RequireRefusalAsync(metrics, HttpStatusCode.Unauthorized, "signIn");
            var message = refusal.GetProperty("error").GetProperty("message").GetString();
            Assert.Matches("^sign in first: send .*'Authorization: Bearer SECRET'", message);
        }

        using (var metrics = await site.GetAsync("/metrics", ("Authorization", $"Bearer {Site.ReadSecret}")))
        {
            Assert.Equal(HttpStatusCode.OK, metrics.StatusCode);
        }

        using (var wrong = await site.GetAsync("/metrics", ("Authorization", "Bearer no")))
        {
            await RequireRefusalAsync(wrong, HttpStatusCode.Unauthorized, "signIn");
        }

        var body = new { revision = 0, encoding = "text", value = "x" };
        using var put = await site.SendAsync(
            HttpMethod.Put, $"/api/file?path={path}", body, ("Authorization", $"Bearer {Site.WriteSecret}"));
        Assert.Equal(HttpStatusCode.OK, put.StatusCode);
    }

    /// <summary>Covers every kind of access: a session, an open page, and an API client with an authorization header.</summary>
    [Fact]
    public async Task ClusterSecret_Changed_TakesEffectWithinASecond()
    {
        var (old, next) = (ClusterSecret.Create(), ClusterSecret.Create());
        var file = Path.GetTempFileName();
        File.WriteAllText(file, old);
        var time = new FakeTimeProvider();
        await using var site = await Site.StartAsync(one.Node, options => options.Cluster = ClusterIdentity.FromSecretFile(file, time));
        using (var anonymous = await site.GetAsync("/api/tree"))
        {
            await RequireRefusalAsync(anonymous, HttpStatusCode.Unauthorized, "signIn");
        }

        Assert.Equal(HttpStatusCode.OK, await site.SignInAsync(old));
        Assert.Equal("write", (await site.GetSessionAsync()).GetProperty("access").GetString());
        using var page = await site.ConnectAsync();
        await page.ReceiveAsync("hello");
        using var bearer = await site.ConnectAsync(bearer: old);

        File.WriteAllText(file, $"{next}\n{old}");
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("write", (await site.GetSessionAsync()).GetProperty("access").GetString());

        File.WriteAllText(file, next);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(4401, await page.ReceiveCloseAsync());
        Assert.Equal(4401, await bearer.ReceiveCloseAsync());
        Assert.Equal("none", (await site.GetSessionAsync()).GetProperty("access").GetString());
        using (var program = await site.GetAsync("/api/tree", ("Authorization", $"Bearer {old}")))
        {
            await RequireRefusalAsync(program, HttpStatusCode.Unauthorized, "signIn");
        }

        Assert.Equal(HttpStatusCode.Unauthorized, await site.SignInAsync(old));
        Assert.Equal(HttpStatusCode.OK, await site.SignInAsync(next));
        File.Delete(file);
    }

    [Theory]
    [InlineData("rw", null)]
    [InlineData(null, "ro")]
    public async Task ClusterSecret_RevokedBesideAPassword_ClosesOnlyItsOwnSessions(string? readWrite, string? readOnly)
    {
        using var scratch = new ScratchDirectory();
        var file = scratch.Below("secret");
        var old = ClusterSecret.Create();
        var time = new FakeTimeProvider();
        File.WriteAllText(file, $"{ClusterSecret.Create()}\n{old}");
        await using var site = await Site.StartAsync(one.Node, options =>
        {
            options.Cluster = ClusterIdentity.FromSecretFile(file, time);
            options.ReadWriteSecret = readWrite;
            options.ReadOnlySecret = readOnly;
        });
        Assert.Equal(HttpStatusCode.OK, await site.SignInAsync(old));

        File.WriteAllText(file, ClusterSecret.Create());
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.False((await site.GetSessionAsync()).GetProperty("signedIn").GetBoolean());
        await site.SignInAsync(readWrite ?? readOnly!);
        Assert.True((await site.GetSessionAsync()).GetProperty("signedIn").GetBoolean());
    }

    [Fact]
    public async Task Probes_OfANodeWithSecrets_ArePublic()
    {
        await using var site = await Site.StartWithSecretsAsync(one.Node);
        foreach (var address in new[] { "/livez", "/readyz" })
        {
            using var response = await site.GetAsync(address, ("Host", "other.example"), ("X-Forwarded-For", "192.0.2.1"));
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }
    }

    [Theory]
    [InlineData("localhost.other.example")]
    [InlineData("otherlocalhost")]
    [InlineData("127.0.0.1.other.example")]
    [InlineData("other.doozer.example")]
    public void Host_ResemblesAKnownOne_IsRejected(string host) =>
        Assert.Throws<ViewerException>(() => new KnownHosts(new() { HostNames = { "doozer.example" } }).Require(new(host)));

    [Fact]
    public void SessionStore_WithTooManySessions_EvictsTheOldest()
    {
        using var sessions = new SessionStore(new(), TimeProvider.System);
        var names = Enumerable.Range(0, SessionStore.MaxSessions + 1).Select(_ => Begin(sessions)).ToList();
        Assert.Null(sessions.Find(names[0]));
        Assert.True(sessions.GetExpiryToken(names[0]).IsCancellationRequested);
        Assert.NotNull(sessions.Find(names[1]));
        Assert.NotNull(sessions.Find(names[^1]));
    }

    [Fact]
    public void SessionStore_LifetimeElapsed_ExpiresTheSession()
    {
        var time = new FakeTimeProvider();
        using var sessions = new SessionStore(new() { SessionTime = TimeSpan.FromHours(1) }, time);
        var name = Begin(sessions);
        var end = sessions.GetExpiryToken(name);
        time.Advance(TimeSpan.FromMinutes(59));
        Assert.NotNull(sessions.Find(name));
        time.Advance(TimeSpan.FromMinutes(2));
        Assert.Null(sessions.Find(name));
        Assert.True(end.IsCancellationRequested);
    }

    private static string CookieHeader(Site site) => string.Join("; ", site.Cookies.Select(cookie => $"{cookie.Name}={cookie.Value}"));

    private static string Begin(SessionStore sessions)
    {
        var principal = SessionStore.CreatePrincipal(AccessLevel.Read);
        sessions.Begin(principal);
        return SessionStore.IdOf(principal)!;
    }

    internal static async Task<JsonElement> RequireRefusalAsync(HttpResponseMessage response, HttpStatusCode status, string code)
    {
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == status, $"{response.RequestMessage!.RequestUri}: {response.StatusCode} {text}");
        var body = JsonElement.Parse(text);
        Assert.Equal(code, body.GetProperty("error").GetProperty("code").GetString());
        return body;
    }
}
