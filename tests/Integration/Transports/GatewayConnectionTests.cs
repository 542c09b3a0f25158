using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Configuration;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Integration.Tests;

public interface IPingObserver : IGrainObserver
{
    Task<int> Ping(int number);
}

/// <summary>Tests an Orleans client whose gateway closes its connection or rejects it.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class GatewayConnectionTests : IDisposable
{
    private readonly int _port = TestPorts.TakeForDoozerd(1)[0];
    private readonly string _secretFile = Path.GetTempFileName();

    private string Register => $"127.0.0.1:{_port + 15_000}";

    public void Dispose() => File.Delete(_secretFile);

    [Fact]
    public async Task Observer_OfAnIdleClient_IsCalledAfterASecretRotation()
    {
        await File.WriteAllTextAsync(_secretFile, ClusterSecret.Create());
        var identity = ClusterIdentity.FromSecretFile(_secretFile);

        await AssertObserverIsCalledAsync(identity, () => File.WriteAllText(_secretFile, ClusterSecret.Create()));
    }

    [Fact]
    public async Task Observer_OfAnIdleClient_IsCalledAfterACaRotation()
    {
        using var old = new TestCertificateAuthority();
        using var next = new TestCertificateAuthority(name: "next");
        next.Write("node", days: 90);
        var used = old.FilesOf("node");
        var issued = next.FilesOf("node");

        await AssertObserverIsCalledAsync(old.Certify(), () =>
        {
            File.AppendAllText(used.Authority!, "\n" + File.ReadAllText(issued.Authority!));
            File.Move(issued.Key!, used.Key!, overwrite: true);
            File.Move(issued.Certificate!, used.Certificate!, overwrite: true);
            File.Move(issued.Authority!, used.Authority!, overwrite: true);
        });
    }

    [Fact]
    public Task Connect_OlderSiloDoesNotReportItsClusterId_NamesThatSetting() => AssertRejectedAsync("ClusterId", silo => silo
        .Configure<ClusterOptions>(cluster => cluster.ClusterId = "prod")
        .AddStartupTask((services, _) =>
        {
            services.GetRequiredService<RegisterNode>().Handler.OrleansClusterId = null;
            return Task.CompletedTask;
        }));

    [Fact]
    public Task Connect_GatewayIsTooBusy_NamesThatCause() => AssertRejectedAsync("shedding now", silo =>
        silo.AddIncomingGrainCallFilter(call => call.InterfaceName.Contains("Manifest", StringComparison.Ordinal)
            ? throw new GatewayTooBusyException("shedding now")
            : call.Invoke()));

    private async Task AssertObserverIsCalledAsync(ClusterIdentity identity, Action rotate)
    {
        var closedAtSilo = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var silo = await StartSiloAsync(each => each
            .Configure<DoozerClusteringOptions>(own => own.Identity = identity)
            .Configure<SiloConnectionOptions>(connections => connections.ConfigureGatewayInboundConnection(
                connection => connection.Use(next => async context =>
                {
                    await next(context);
                    closedAtSilo.TrySetResult();
                }))));
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.UseOrleansClient(client => client
            .UseDoozerClustering([Register], identity: identity)
            .UseDoozer()
            .Configure<TypeManagementOptions>(types => types.TypeMapRefreshInterval = TimeSpan.FromHours(1))
            .AddClusterConnectionLostHandler((_, _) => closed.TrySetResult()));
        using var application = builder.Build();
        await application.StartAsync();
        var observer = new PingObserver();
        var id = application.Services.GetRequiredService<IGrainFactory>().CreateObjectReference<IPingObserver>(observer);
        var fromSilo = silo.Services.GetRequiredService<IGrainFactory>().GetGrain<IPingObserver>(id.GetGrainId());
        Assert.Equal(1, await fromSilo.Ping(1));

        rotate();

        // A call that the silo sends before it has noticed the close is in flight on the old connection, and may fail.
        await Task.WhenAll(closed.Task, closedAtSilo.Task).WaitAsync(TestTimes.Hang);

        Assert.Equal(2, await fromSilo.Ping(2));
        GC.KeepAlive(observer);
        await application.StopAsync();
        await silo.StopAsync();
    }

    private async Task AssertRejectedAsync(string cause, Action<ISiloBuilder> configure)
    {
        using var silo = await StartSiloAsync(configure);
        var options = new DoozerClientOptions { Identity = new(), RequestTimeout = TimeSpan.FromMilliseconds(200) };
        await using var client = DoozerClient.Connect($"doozer:?ca=127.0.0.1:{_port}", options, NullLoggerFactory.Instance);
        using var hang = new CancellationTokenSource(TestTimes.Hang);
        var error = "";
        while (!error.Contains("gateway rejected", StringComparison.Ordinal) && !hang.IsCancellationRequested)
        {
            error = (await Assert.ThrowsAsync<DoozerUnavailableException>(() => client.RevisionAsync())).Message;
        }

        Assert.Matches($"gateway rejected this client: .*{cause}", error);
        await silo.StopAsync();
    }

    private async Task<IHost> StartSiloAsync(Action<ISiloBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.UseOrleans(silo => configure(silo
            .ConfigureEndpoints(IPAddress.Loopback, _port + 10_000, _port + 20_000)
            .UseDoozerClustering(Register, [], directory: null)));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class PingObserver : IPingObserver
    {
        public Task<int> Ping(int number) => Task.FromResult(number);
    }
}
