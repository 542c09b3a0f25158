using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Server;

/// <summary>
/// Puts a silo's Orleans gateway under the <see cref="TransferBudget"/>. Orleans' sockets buffer without a limit in both
/// directions, and never return that memory, so the gateway listens with Kestrel's sockets instead.
/// </summary>
internal static class BoundedGateway
{
    /// <summary>Bounds the gateway of a silo that hosts only the store. It must follow <c>AddDoozer</c>.</summary>
    public static void AddTo(IServiceCollection services, TransferBudget budget)
    {
        var pacer = new ReplyPacer(budget.Responses);
        services.AddSingleton<IIncomingGrainCallFilter>(pacer);
        services.PostConfigure<SiloConnectionOptions>(options => options.ConfigureGatewayInboundConnection(
            connections => connections.Use(next => connection => ServeAsync(connection, next, budget, pacer))));

        // The keys of Orleans' two listeners are internal, so the address tells them apart.
        var listeners = services.Where(
            service => service.IsKeyedService && service.ServiceType == typeof(IConnectionListenerFactory));
        foreach (var listener in listeners.ToList())
        {
            services.AddKeyedSingleton<IConnectionListenerFactory>(listener.ServiceKey, (provider, key) =>
                new ListenerFactory(
                    (IConnectionListenerFactory)listener.KeyedImplementationFactory!(provider, key), provider, budget));
        }
    }

    private static async Task ServeAsync(
        ConnectionContext connection, ConnectionDelegate next, TransferBudget budget, ReplyPacer pacer)
    {
        var input = new FramedInput(connection.Transport.Input, new(budget.Requests, Disconnect), connection.ConnectionClosed);
        var output = new SlicedOutput(connection.Transport.Output, new(budget.Responses, Disconnect), budget, pacer);
        connection.Transport = new DuplexPipe(input, output);
        try
        {
            await next(connection);
        }
        finally
        {
            input.Release();
        }

        void Disconnect(string reason) => connection.Abort(new(reason));
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class ListenerFactory(IConnectionListenerFactory orleans, IServiceProvider services, TransferBudget budget)
        : IConnectionListenerFactory, IAsyncDisposable
    {
        private const int KeepAliveSeconds = 90;
        private const int KeepAliveIntervalSeconds = 30;
        private IConnectionListener? _listener;

        public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            _listener = await SelectFactory(endpoint).BindAsync(endpoint, cancellationToken);
            return _listener;
        }

        /// <summary>Frees the port for the process's next silo. Orleans does not if this silo failed to start.</summary>
        public ValueTask DisposeAsync() => _listener?.UnbindAsync() ?? default;

        private IConnectionListenerFactory SelectFactory(EndPoint endpoint)
        {
            var endpoints = services.GetRequiredService<IOptions<EndpointOptions>>().Value;
            if ((endpoint as IPEndPoint)?.Port != (endpoints.GatewayListeningEndpoint?.Port ?? endpoints.GatewayPort))
            {
                return orleans;
            }

            var options = new SocketTransportOptions
            {
                MaxReadBufferSize = budget.ReadBufferBytes,
                MaxWriteBufferSize = budget.WriteBufferBytes,
                CreateBoundListenSocket = CreateSocket,
            };
            return new SocketTransportFactory(Options.Create(options), services.GetRequiredService<ILoggerFactory>());
        }

        // Accepted sockets inherit the keepalive, which Orleans' listener enables too.
        private static Socket CreateSocket(EndPoint endpoint)
        {
            var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveIntervalSeconds);
            return socket;
        }
    }
}
