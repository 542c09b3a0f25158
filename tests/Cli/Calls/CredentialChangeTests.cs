using System.IO.Pipelines;
using System.Net.Sockets;
using System.Security.Authentication;
using Doozer.Cli.Tests.Support;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Tests;

/// <summary>Changes tokens and secrets against a client port with TLS.</summary>
public sealed class CredentialChangeTests : IAsyncLifetime
{
    private static readonly string Secret = ClusterSecret.Create();

    private GatewayHost _host = null!;

    private string Uri => $"doozer:?ca={_host.Address}";

    public async Task InitializeAsync() =>
        _host = await GatewayHost.StartAsync(listen: options => options.UseTls(ClusterIdentity.FromSecret(Secret)));

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task Renew_Repeated_KeepsTheLastTwoTokensAndNeverStoresThem()
    {
        var previous = AccessToken.Parse(await AccessAsync("add", "shop", "--read", "/a"));
        for (int renewal = 0; renewal < 2; renewal++)
        {
            var next = AccessToken.Parse(await AccessAsync("renew", "shop"));

            Assert.Equal([previous.Key, next.Key], ReadEntries().Select(entry => entry.Key));
            Assert.All(ReadEntries(), entry => Assert.Equal("read /a", entry.Rights));
            Assert.All(
                _host.Store.Current.Walk(Glob.Everything),
                file => Assert.DoesNotMatch($"{previous.Secret}|{next.Secret}|{Secret}", file.Path + file.Text));
            previous = next;
        }
    }

    [Fact]
    public async Task ChangeAndRemove_OfARenewedToken_ApplyToBothTokens()
    {
        await AccessAsync("add", "shop", "--write", "/a", "--operate");
        await AccessAsync("renew", "shop");

        await AccessAsync("change", "shop", "--read", "/b");
        Assert.Equal(["read /b", "read /b"], ReadEntries().Select(entry => entry.Rights));

        await AccessAsync("remove", "shop");
        Assert.Empty(ReadEntries());
    }

    [Fact]
    public void LeaseConnection_NodesSecretIsRevokedAtTheClient_Closes()
    {
        using var scratch = new ScratchDirectory();
        string file = scratch.Below("secret");
        var time = new FakeTimeProvider();
        File.WriteAllText(file, Secret);
        DoozerUri uri = DoozerUri.Parse(Uri) with { Store = "default", Identity = ClusterIdentity.FromSecretFile(file, time) };
        using var connection = new BlockingConnection(uri.Addresses[0]);
        connection.Open(uri, TestTimes.Hang);

        File.WriteAllText(file, ClusterSecret.Create());
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Throws<IOException>(() => connection.Call([new() { Verb = DoozerVerb.Self }], TestTimes.Hang));
    }

    [Fact]
    public async Task LeaseConnection_NodeAdmitsItButHasNoSecret_IsNotOpened()
    {
        using var authority = new TestCertificateAuthority();
        authority.Write("node", days: 1);
        ClusterIdentity identity = (authority.FilesOf("node") with { Authority = null }).Open()!;
        await using GatewayHost other = await GatewayHost.StartAsync(listen: options => options.UseTls(identity));
        DoozerUri uri = DoozerUri.Parse($"doozer:?ca={other.Address}") with { Identity = ClusterIdentity.FromSecret(Secret) };
        using var connection = new BlockingConnection(uri.Addresses[0]);

        IOException error = Assert.Throws<IOException>(() => connection.Open(uri, TestTimes.Hang));

        Assert.IsType<AuthenticationException>(error.InnerException);
    }

    [Fact]
    public async Task OrleansConnection_NodesSecretIsRevokedAtTheClient_Closes()
    {
        using var scratch = new ScratchDirectory();
        string file = scratch.Below("secret");
        var time = new FakeTimeProvider();
        File.WriteAllText(file, Secret);
        using var socket = new TcpClient();
        await socket.ConnectAsync(_host.Address);
        var pipes = new Pipes(PipeReader.Create(socket.GetStream()), PipeWriter.Create(socket.GetStream()));
        var builder = new ConnectionBuilder(applicationServices: null!);
        builder.Encrypt(ClusterIdentity.FromSecretFile(file, time));
        builder.Run(connection =>
        {
            File.WriteAllText(file, ClusterSecret.Create());
            time.Advance(TimeSpan.FromSeconds(1));
            return Task.Delay(TestTimes.Hang, connection.ConnectionClosed);
        });

        await Assert.ThrowsAsync<TaskCanceledException>(() => builder.Build()(new DefaultConnectionContext { Transport = pipes }));
    }

    private IEnumerable<AccessEntry> ReadEntries() =>
        _host.Store.Current.Walk(Glob.Parse($"{AccessEntry.Directory}/*")).Select(file => AccessEntry.Parse(file.Text)!);

    private async Task<string> AccessAsync(params string[] args)
    {
        var run = new CommandRun { Environment = { ["DOOZER_SECRET"] = Secret } };
        CommandResult result = await run.RunAsync(["-a", Uri, "access", .. args], []);
        Assert.True(result.ExitCode == 0, result.Error);
        return result.Output;
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
