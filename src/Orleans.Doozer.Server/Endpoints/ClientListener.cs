using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>
/// The client port. The same listener, with the same TLS, secrets and limits, answers while the node waits and while it serves.
/// Its methods must not be called concurrently.
/// </summary>
internal sealed class ClientListener(NodeSettings settings, Action<ILoggingBuilder> logging) : IAsyncDisposable
{
    private const int MaxConnections = 4096;
    private WebApplication? _host;
    private volatile HostHooks? _hooks;
    private volatile NodeLocator? _locator;

    /// <summary>Binds the port, unless it is already bound or the node has none.</summary>
    /// <exception cref="IOException">The port is in use.</exception>
    public async Task OpenAsync(NodeStartup startup, CancellationToken cancellationToken)
    {
        if (_host is not null || settings.Listen is not { } address)
        {
            return;
        }

        _host = Build(startup, address);
        try
        {
            await _host.StartAsync(cancellationToken);
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    /// <summary>Serves the stores of a silo that has started, and binds the port if necessary.</summary>
    public Task ServeAsync(NodeStartup startup, IServiceProvider silo, CancellationToken cancellationToken)
    {
        (_hooks, _locator) = (silo.GetService<HostHooks>(), silo.GetService<NodeLocator>());
        startup.Complete(silo.GetRequiredService<IStoreNodes>());
        return OpenAsync(startup, cancellationToken);
    }

    /// <summary>Unbinds the port and waits for requests in flight until the token is canceled.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => _host?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    /// <summary>Unbinds the port and aborts its connections.</summary>
    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _host, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    private WebApplication Build(NodeStartup startup, IPEndPoint address)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "doozerd" });
        logging(builder.Logging);
        builder.Services.AddSingleton<IHostLifetime, PassiveLifetime>();
        builder.Services.AddSingleton(services => new DoozerConnectionHandler(startup, services));
        builder.Services.AddDoozerGateway(gateway =>
        {
            gateway.Store = settings.Stores[0];
            foreach (var store in settings.Stores.Skip(1))
            {
                gateway.OtherStores.Add(store);
            }

            gateway.ReadWriteSecret = settings.ReadWriteSecret;
            gateway.ReadOnlySecret = settings.ReadOnlySecret;
            gateway.IsOrleansPeer = settings.IsOrleansPeer;
            gateway.WaitReason = () => startup.Stores is null ? startup.WaitReason : null;
            gateway.Notices = () => _hooks?.Notices() ?? NodeNotices.Of(settings, store: null);
            gateway.MembershipKeepers = () => _hooks?.RegisterAcceptors() ?? [];
            gateway.ReachableNodes = () => _locator?.ActiveNodes().Select(node => node.Value) ?? [];
        });

        // The gateway never blocks, and waking another thread would cost more than handling the request.
        builder.WebHost.UseKestrelCore().UseSockets(sockets => sockets.UnsafePreferInlineScheduling = true)
            .UseBoundedBuffers().UseFileDescriptorLimit(MaxConnections);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(address, listen =>
        {
            ConnectionLimit.Use(listen, MaxConnections);
            if (settings.Identity is { } identity)
            {
                listen.UseTls(identity);
            }

            listen.UseDoozerGateway();
        }));
        return builder.Build();
    }
}
