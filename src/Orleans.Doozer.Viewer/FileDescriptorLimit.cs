using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Viewer;

/// <summary>
/// Applies backpressure to a listener when the process has a low open-file limit: at capacity, it accepts a connection only after
/// another has closed. <see cref="ConnectionLimit"/> closes excess connections, but a burst can outpace it, and a process without
/// a free file descriptor cannot load its assemblies and crashes.
/// </summary>
internal static class FileDescriptorLimit
{
    // Headroom for excess connections that are about to be closed.
    private const int Headroom = 8;

    /// <summary>Wraps the socket transport if the open-file limit allows fewer connections than the server's maximum.</summary>
    public static IWebHostBuilder UseFileDescriptorLimit(this IWebHostBuilder web, int max)
    {
        if (ProcessLimits.MaxConnections(max) == max)
        {
            return web;
        }

        return web.ConfigureServices(services => services.Replace(
            ServiceDescriptor.Singleton<IConnectionListenerFactory>(provider => new Factory(
                ActivatorUtilities.CreateInstance<SocketTransportFactory>(provider),
                ProcessLimits.MaxConnections(max) + Headroom))));
    }

    private sealed class Factory(SocketTransportFactory sockets, int max) : IConnectionListenerFactory
    {
        public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
            new Listener(await sockets.BindAsync(endpoint, cancellationToken), max);
    }

    private sealed class Listener(IConnectionListener listener, int max) : IConnectionListener
    {
        // Connections can outlive the listener, so the semaphore is never disposed. It holds only memory.
        private readonly SemaphoreSlim _capacity = new(max);

        public EndPoint EndPoint => listener.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            await _capacity.WaitAsync(cancellationToken);
            var connection = await listener.AcceptAsync(cancellationToken);
            connection?.ConnectionClosed.Register(() => _capacity.Release());
            return connection;
        }

        public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            await listener.UnbindAsync(cancellationToken);

            // This unblocks an accept that waits for capacity, as unbinding does for one that waits on the socket.
            _capacity.Release();
        }

        public ValueTask DisposeAsync() => listener.DisposeAsync();
    }
}
