using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Orleans.Configuration;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests.Security;

/// <summary>Runs a silo's connection middleware against a peer that never closes a connection itself.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SiloEncryptionTests : IDisposable
{
    private static readonly string Old = ClusterSecret.Create();
    private static readonly string New = ClusterSecret.Create();

    private readonly string _file = Path.GetTempFileName();
    private readonly FakeTimeProvider _time = new();
    private readonly List<IDisposable> _streams = [];
    private readonly IHost _silo;

    public SiloEncryptionTests()
    {
        File.WriteAllText(_file, Old);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo
            .ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), 0)
            .UseDoozerClustering($"127.0.0.1:{TestPorts.Take()}", [], directory: null)
            .Configure<DoozerClusteringOptions>(options => options.Identity = ClusterIdentity.FromSecretFile(_file, _time)));
        _silo = builder.Build();
    }

    public void Dispose()
    {
        _streams.ForEach(stream => stream.Dispose());
        _silo.Dispose();
        File.Delete(_file);
    }

    [Theory]
    [InlineData("inbound")]
    [InlineData("outbound")]
    [InlineData("gateway")]
    public async Task Connection_AroundARotation_LastsOnlyWithTheCurrentSecret(string kind)
    {
        var member = ClusterIdentity.FromSecret(Old);
        Assert.Null(await ConnectAsync(kind, ClusterIdentity.FromToken(AccessToken.Create("shop", member))));
        var closed = await ConnectAsync(kind, member);
        Assert.False(closed?.IsCompleted);

        File.WriteAllText(_file, New);
        _time.Advance(TimeSpan.FromSeconds(1));

        await closed!.WaitAsync(TestTimes.Hang);
        Assert.Null(await ConnectAsync(kind, ClusterIdentity.FromSecret($"{Old}\n{New}")));
        Assert.NotNull(await ConnectAsync(kind, ClusterIdentity.FromSecret(New)));
    }

    [Theory]
    [InlineData("inbound")]
    [InlineData("gateway")]
    public async Task Connection_ClientShowsNoCertificate_IsRejected(string kind) =>
        Assert.Null(await ConnectAsync(kind, ClusterIdentity.FromSecret(Old), showsCertificate: false));

    /// <summary>Returns a task that completes when the silo closes the connection, or null if the silo rejects it.</summary>
    private async Task<Task?> ConnectAsync(string kind, ClusterIdentity peer, bool showsCertificate = true)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new TcpClient { NoDelay = true };
        await socket.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var remote = new SslStream(socket.GetStream());
        var local = new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true);
        _streams.AddRange([socket, remote, local]);

        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var serve = CreateMiddleware(kind).Run(connection =>
        {
            connection.ConnectionClosed.Register(closed.SetResult);
            admitted.SetResult();
            return closed.Task;
        }).Build();
        var serving = serve(
            new DefaultConnectionContext { Transport = new DuplexPipe(PipeReader.Create(local), PipeWriter.Create(local)) });

        var client = peer.ForClient("doozer");
        if (!showsCertificate)
        {
            client.ClientCertificateContext = null;
        }

        var handshake = Record.ExceptionAsync(() =>
            kind == "outbound" ? remote.AuthenticateAsServerAsync(peer.ForServer()) : remote.AuthenticateAsClientAsync(client));
        if (await Task.WhenAny(admitted.Task, serving).WaitAsync(TestTimes.Hang) == serving)
        {
            return null;
        }

        Assert.Null(await handshake.WaitAsync(TestTimes.Hang));
        return closed.Task;
    }

    private ConnectionBuilder CreateMiddleware(string kind)
    {
        SiloConnectionOptions.ISiloConnectionBuilderOptions options =
            _silo.Services.GetRequiredService<IOptions<SiloConnectionOptions>>().Value;
        Action<IConnectionBuilder> configure = kind switch
        {
            "inbound" => options.ConfigureSiloInboundBuilder,
            "outbound" => options.ConfigureSiloOutboundBuilder,
            _ => options.ConfigureGatewayInboundBuilder,
        };
        var builder = new ConnectionBuilder(_silo.Services);
        configure(builder);
        return builder;
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
