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
    private readonly int _storagePort = HostedSilo.TakePorts(1)[0];

    internal LogLines Log { get; } = new();

    internal WebApplication Storage { get; private set; } = null!;

    internal WebApplication Routing { get; private set; } = null!;

    internal string Uri => $"doozer:?ca=127.0.0.1:{_storagePort}";

    public async Task InitializeAsync()
    {
        var storage = await CreateSiloAsync(_storagePort, $"--Orleans:Doozer:DataDirectory={_root.Below("data")}");
        Storage = await StartAsync(() => Snippets.Build(storage));
        var routing = await CreateRoutingSiloAsync();
        Routing = await StartAsync(() => Snippets.Build(routing));
    }

    public async Task DisposeAsync()
    {
        while (_running.TryPop(out var app))
        {
            await app.StopAsync();
            await app.DisposeAsync();
        }

        Log.Dispose();
        _root.Dispose();
    }

    /// <summary>Creates an example's builder with its own directory, a free HTTP port and timeouts for a busy machine.</summary>
    internal WebApplicationBuilder CreateBuilder(Func<string[], WebApplicationBuilder> example, params string[] arguments)
    {
        var directory = Directory.CreateDirectory(_root.Below(Path.GetRandomFileName()));
        var builder = example(
        [
            .. arguments,
            $"--contentRoot={directory.FullName}",
            "--urls=http://127.0.0.1:0",
            "--hostBuilder:reloadConfigOnChange=false",
        ]);
        builder.Logging.ClearProviders().AddProvider(Log);
        builder.Services.Configure<DoozerOptions>(store => store.IsTemporary = true);
        builder.Services.Configure<ConnectionOptions>(connections => connections.OpenConnectionTimeout = TestTimes.Hang);
        builder.Services.Configure<DoozerClientOptions>(client =>
        {
            client.RequestTimeout = TestTimes.Hang;
            client.LeaseTime = TestTimes.Hang;
        });
        return builder;
    }

    /// <summary>Starts an application, which runs until the fixture is disposed.</summary>
    internal async Task<WebApplication> StartAsync(Func<WebApplication> build)
    {
        var app = await Task.Run(build);
        await Task.Run(() => app.StartAsync()).WaitAsync(TestTimes.Hang);
        _running.Push(app);
        return app;
    }

    internal Task<WebApplicationBuilder> CreateRoutingSiloAsync() =>
        CreateSiloAsync(HostedSilo.TakePorts(1)[0], $"--Orleans:Doozer:Peers=127.0.0.1:{_storagePort}");

    private async Task<WebApplicationBuilder> CreateSiloAsync(int port, string role)
    {
        var builder = CreateBuilder(Snippets.CreateBuilder, role, $"--Orleans:Doozer:Address=127.0.0.1:{port}");
        await TestPorts.UntilFreeAsync(HostedSilo.PortsOf(port));
        return builder;
    }
}
