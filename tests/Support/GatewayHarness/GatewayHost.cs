using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime;

namespace Orleans.Doozer.Gateway.Tests.Support;

/// <summary>Hosts the gateway in a real Kestrel server on a free port.</summary>
internal sealed class GatewayHost : IAsyncDisposable
{
    private readonly WebApplication _app;

    private GatewayHost(WebApplication app, SingleNodeStore store)
    {
        _app = app;
        Store = store;
        Address = IPEndPoint.Parse(
            new Uri(app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First()).Authority);
    }

    public SingleNodeStore Store { get; }

    public IPEndPoint Address { get; }

    public IMeterFactory Meters => _app.Services.GetRequiredService<IMeterFactory>();

    public static async Task<GatewayHost> StartAsync(
        Action<DoozerGatewayOptions>? configure = null, SingleNodeStore? store = null, Action<ListenOptions>? listen = null,
        Action<IServiceCollection>? services = null)
    {
        store ??= new SingleNodeStore();

        // The default builder would read this process's environment and start a file watcher for each host.
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton<IStoreNodes>(store);
        builder.Services.AddDoozerGateway(configure);
        services?.Invoke(builder.Services);
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, options =>
        {
            listen?.Invoke(options);
            options.UseDoozerGateway();
        }));
        var app = builder.Build();
        try
        {
            await app.StartAsync();
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }

        return new(app, store);
    }

    public Task<RawClient> ConnectAsync() => RawClient.ConnectAsync(Address);

    public Task StopAsync() => _app.StopAsync();

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();
}
