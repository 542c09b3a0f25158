using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.SystemTests.Embedded;

namespace Orleans.Doozer.SystemTests.Guides;

/// <summary>A storage silo and a routing silo in this process, which both run the examples of the guides.</summary>
public sealed class GuideCluster : IAsyncLifetime
{
    private readonly ScratchDirectory _root = new();
    private readonly Stack<WebApplication> _running = new();

    internal LogLines Log { get; } = new();

    internal WebApplication Storage { get; private set; } = null!;

    internal WebApplication Routing { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var ports = HostedSilo.TakePorts(2);
        Storage = await StartAsync(ports[0], $"--Orleans:Doozer:DataDirectory={_root.Below("data")}");
        Routing = await StartAsync(ports[1], $"--Orleans:Doozer:Peers=127.0.0.1:{ports[0]}");
    }

    public async Task DisposeAsync()
    {
        while (_running.TryPop(out var silo))
        {
            await silo.StopAsync();
            await silo.DisposeAsync();
        }

        Log.Dispose();
        _root.Dispose();
    }

    private async Task<WebApplication> StartAsync(int port, string role)
    {
        var builder = Snippets.CreateBuilder(
        [
            role,
            $"--Orleans:Doozer:Address=127.0.0.1:{port}",
            $"--contentRoot={_root.Path}",
            "--urls=http://127.0.0.1:0",
            "--hostBuilder:reloadConfigOnChange=false",
        ]);
        builder.Logging.ClearProviders().AddProvider(Log);
        builder.Services.Configure<ConnectionOptions>(connections => connections.OpenConnectionTimeout = TestTimes.Hang);
        builder.Services.Configure<DoozerClientOptions>(client =>
        {
            client.RequestTimeout = TestTimes.Hang;
            client.LeaseTime = TestTimes.Hang;
        });

        await TestPorts.UntilFreeAsync(HostedSilo.PortsOf(port));
        var silo = await Task.Run(() => Snippets.Build(builder));
        await Task.Run(() => silo.StartAsync()).WaitAsync(TestTimes.Hang);
        _running.Push(silo);
        return silo;
    }
}
