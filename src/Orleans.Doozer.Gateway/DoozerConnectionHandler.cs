using System.ComponentModel;
using System.Diagnostics.Metrics;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway;

/// <summary>Serves Doozer's TCP protocol on the connections of a Kestrel listener.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DoozerConnectionHandler : ConnectionHandler
{
    private const int KeepAliveProbes = 3;
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(10);

    private readonly IStoreNodes? _nodes;
    private readonly NodeStartup? _startup;
    private readonly DoozerGatewayOptions _options;
    private readonly GatewayMetrics _metrics;
    private readonly ILogger<DoozerConnectionHandler> _logger;
    private readonly TimeProvider _clock;
    private readonly GatewayGuards _guards;

    /// <summary>Creates a handler that serves any number of connections.</summary>
    /// <param name="nodes">The stores on this node.</param>
    /// <param name="options">The stores to serve and the limits.</param>
    /// <param name="meters">Creates the meter.</param>
    /// <param name="audit">Records writes and rejected clients.</param>
    /// <param name="logger">Logs protocol violations.</param>
    /// <param name="clock">The clock, or null for the system clock.</param>
    public DoozerConnectionHandler(
        IStoreNodes nodes,
        IOptions<DoozerGatewayOptions> options,
        IMeterFactory meters,
        AuditTrail audit,
        ILogger<DoozerConnectionHandler> logger,
        [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider? clock = null)
        : this(options, meters, audit, logger, clock) => _nodes = nodes;

    /// <summary>Creates a handler for a listener that may open before the node has stores.</summary>
    internal DoozerConnectionHandler(NodeStartup startup, IServiceProvider services)
        : this(
            services.GetRequiredService<IOptions<DoozerGatewayOptions>>(), services.GetRequiredService<IMeterFactory>(),
            services.GetRequiredService<AuditTrail>(), services.GetRequiredService<ILogger<DoozerConnectionHandler>>(),
            DoozerClock.Of(services)) => _startup = startup;

    private DoozerConnectionHandler(
        IOptions<DoozerGatewayOptions> options, IMeterFactory meters, AuditTrail audit, ILogger<DoozerConnectionHandler> logger,
        TimeProvider? clock)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(meters);
        _options = options.Value;
        _metrics = new(meters);
        _logger = logger;
        _clock = clock ?? TimeProvider.System;
        _guards = new(_options, audit, _clock);
    }

    /// <inheritdoc/>
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        _logger.Connected(connection.ConnectionId, connection.RemoteEndPoint);
        _metrics.Connections.Add(1);
        try
        {
            EnableKeepAlive(connection);
            var nodes = _nodes ?? _startup?.Stores;

            // A session keeps the store that it began with, so one without a store must close when the node starts to serve.
            var lifetime = nodes is null ? connection.Features.Get<IConnectionLifetimeNotificationFeature>() : null;
            using var closeWhenReady = lifetime is null ? null : _startup?.Completed.Register(lifetime.RequestClose);
            await new GatewayConnection(
                connection, nodes?.Get(_options.Store), _options, _metrics, _guards, _logger, _clock, nodes, _startup).RunAsync();
        }
        catch (DoozerException problem)
        {
            // The store is missing because of a configuration error or because the silo is starting. The client may retry.
            _logger.Protested(connection.ConnectionId, connection.RemoteEndPoint, problem.Message);
        }
        catch (Exception problem)
        {
            // Otherwise Kestrel would log this as its own error. A failed connection must never affect the others.
            _logger.ConnectionFailed(problem, connection.ConnectionId);
            connection.Abort(new ConnectionAbortedException("the gateway failed", problem));
        }
        finally
        {
            _metrics.Connections.Add(-1);
            _logger.Disconnected(connection.ConnectionId);
        }
    }

    /// <summary>Enables TCP keepalive. Without it, a half-open connection would keep its waiting requests forever.</summary>
    private void EnableKeepAlive(ConnectionContext connection)
    {
        if (connection.Features.Get<IConnectionSocketFeature>()?.Socket is not { ProtocolType: ProtocolType.Tcp } socket)
        {
            return;
        }

        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(
                SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, Math.Max(1, (int)_options.KeepAlive.TotalSeconds));
            socket.SetSocketOption(
                SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, (int)KeepAliveInterval.TotalSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
        }
        catch (Exception problem) when (problem is SocketException or ObjectDisposedException)
        {
            // The client has already disconnected; the first read detects that.
        }
    }
}
