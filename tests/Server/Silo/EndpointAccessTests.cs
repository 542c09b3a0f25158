using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Security;
using Orleans.Doozer.Server;
using Orleans.Doozer.Viewer;
using Orleans.Doozer.Viewer.Access;

namespace Doozer.Silo.Tests;

/// <summary>Tests that the access settings of doozerd and of an embedded silo reach their client port and web UI.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class EndpointAccessTests
{
    private readonly string _listen = $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";
    private readonly string _web = $"127.0.0.1:{TestPorts.Take()}";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Passwords_AreSet_ProtectBothPorts(bool isEmbedded)
    {
        var settings = Read(
            isEmbedded,
            new() { ReadWriteSecret = "rw", ReadOnlySecret = "ro" },
            ("DOOZER_RWSECRET", "rw"),
            ("DOOZER_ROSECRET", "ro"));
        var store = new SingleNodeStore();
        var startup = new NodeStartup(() => store.Status, "");
        startup.Complete(store);
        await using var listener = new ClientListener(settings, _ => { });
        await listener.OpenAsync(startup, CancellationToken.None);
        await using var client = await RawClient.ConnectAsync(settings.Listen!);

        foreach (var password in new[] { "", "ro", "rw" })
        {
            await client.CallAsync(Messages.Access(password));
            Assert.Equal(password == "", (await client.CallAsync(Messages.Get("/a"))).HasErrCode);
            Assert.Equal(password != "rw", (await client.CallAsync(Messages.Set("/a", ""))).HasErrCode);
        }

        Assert.Equal(["none", "read", "write"], await GetWebAccessAsync(settings, ("Accept", "*/*"), Bearer("ro"), Bearer("rw")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Secret_IsSet_ProtectsTheWebUiFromLocalUsers(bool isEmbedded)
    {
        var secret = ClusterSecret.Create();
        var settings = Read(isEmbedded, new() { Identity = new() { Secret = secret } }, ("DOOZER_SECRET", secret));

        Assert.Equal(["none", "write"], await GetWebAccessAsync(settings, ("Accept", "*/*"), Bearer(secret)));
    }

    [Fact]
    public void Anonymous_NodeRequiresCertificates_GetsNoAccessAndARemedy()
    {
        using var authority = new TestCertificateAuthority();
        var policy = new AccessPolicy(new() { Cluster = authority.Certify(), AllowRemote = true }, null!, null!, null!);

        Assert.Equal(AccessLevel.None, policy.Anonymous(new DefaultHttpContext()).Level);
        Assert.Contains("doozer access add", policy.RemedyFor(AccessLevel.Read), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "127.0.0.1", false, "http")]
    [InlineData(false, "127.0.0.1", true, "http")]
    [InlineData(false, "0.0.0.0", false, "https")]
    [InlineData(true, "127.0.0.1", false, "https")]
    public async Task WebUi_ByCredentialsAndAddress_ChoosesItsScheme(bool isCertified, string host, bool isRemote, string scheme)
    {
        using var authority = new TestCertificateAuthority();
        authority.Write("node", days: 90);
        var options = new DoozerEndpointOptions
        {
            Listen = _listen,
            Web = $"{host}:{TestPorts.Take()}",
            WebRemote = isRemote,
            Identity = new() { Secret = ClusterSecret.Create() },
        };
        if (isCertified)
        {
            options.Identity = authority.FilesOf("node") with { Authority = null };
        }

        using var node = new ViewerNode();
        await using var web = await WebUi.StartAsync(EmbeddedSettings.Read(options, new(), clustering: null), node, _ => { });

        Assert.Equal(scheme, web!.Host!.Address.Scheme);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Passwords_ClientHasTheSecret_RestrictItOnlyIfOrleansLacksThatSecret(bool isEmbedded)
    {
        var secret = ClusterSecret.Create();
        var settings = Read(
            isEmbedded,
            new() { Identity = new() { Secret = secret }, ReadWriteSecret = "rw" },
            ("DOOZER_SECRET", secret),
            ("DOOZER_RWSECRET", "rw"));
        var store = new SingleNodeStore();
        var startup = new NodeStartup(() => store.Status, "");
        startup.Complete(store);
        await using var listener = new ClientListener(settings, _ => { });
        await listener.OpenAsync(startup, CancellationToken.None);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(settings.Listen!);
        await using var client =
            new RawClient(socket, await Handshake.AsClientAsync(new NetworkStream(socket), settings.Identity!, "node", default));

        Assert.Equal(isEmbedded, (await client.CallAsync(Messages.Set("/a", ""))).HasErrCode);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task WebUi_WithoutASecret_AdmitsOnlyTheConfiguredBrowsersAndHosts(bool isEmbedded, bool isRemote)
    {
        var settings = Read(
            isEmbedded,
            new() { WebRemote = isRemote, WebHosts = { "doozer.example" } },
            ("DOOZER_WEB_REMOTE", $"{isRemote}"),
            ("DOOZER_WEB_HOST", "doozer.example"));

        var access = await GetWebAccessAsync(
            settings, ("X-Forwarded-For", "192.0.2.1"), ("Host", "doozer.example"), ("Host", "doozer.example.other.example"));

        Assert.Equal([isRemote ? "read" : "forbidden", "read", "forbidden"], access);
    }

    private static (string, string) Bearer(string secret) => ("Authorization", $"Bearer {secret}");

    /// <summary>Starts the web UI, and returns the access level of a request with each header.</summary>
    private static async Task<string[]> GetWebAccessAsync(NodeSettings settings, params (string Name, string Value)[] headers)
    {
        using var node = new ViewerNode();
        await using var web = await WebUi.StartAsync(settings, node, _ => { });
        using var client = new HttpClient { BaseAddress = web!.Host!.Address };
        return await Task.WhenAll(headers.Select(async header =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/api/session");
            request.Headers.Add(header.Name, header.Value);
            using var response = await client.SendAsync(request);
            var session = await response.Content.ReadFromJsonAsync<JsonElement>();
            return response.StatusCode == HttpStatusCode.Forbidden ? "forbidden" : session.GetProperty("access").ToString();
        }));
    }

    private NodeSettings Read(bool isEmbedded, DoozerEndpointOptions options, params (string, string)[] variables)
    {
        if (!isEmbedded)
        {
            return SiloCommandLine.Read(SiloCommandLine.Create().Parse(["-l", _listen, "-w", _web]), TestSettings.Of(variables));
        }

        options.Listen = _listen;
        options.Web = _web;
        return EmbeddedSettings.Read(options, new(), clustering: null);
    }
}
