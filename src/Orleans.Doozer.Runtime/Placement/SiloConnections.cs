using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>
/// Reports that a connection to another silo has closed, which the kernel does however the remote process exits. The remote silo
/// is not identified, because two silos share one connection and the accepting side does not learn here which silo opened it.
/// It also closes a connection that has stalled.
/// </summary>
internal sealed partial class SiloConnections(
    [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider time, ILogger<SiloConnections> logger)
{
    /// <summary>Occurs after Orleans has noticed the close, so any later message needs a new connection.</summary>
    public event Action? Closed;

    public void Watch(SiloConnectionOptions options)
    {
        options.ConfigureSiloInboundConnection(Watch);
        options.ConfigureSiloOutboundConnection(Watch);
    }

    private void Watch(IConnectionBuilder connections) => connections.Use(next => connection =>
    {
        // A token's callbacks run in reverse order of registration, so this one runs after Orleans' own.
        connection.ConnectionClosed.UnsafeRegister(static watch => ((SiloConnections)watch!).Closed?.Invoke(), this);
        connection.Transport = new MonitoredPipe(connection.Transport, time, () => Close(connection));
        return next(connection);
    });

    private void Close(ConnectionContext connection)
    {
        LogStalled(logger, connection.RemoteEndPoint);
        connection.Abort(new ConnectionAbortedException("The connection has stalled."));
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Closing the connection to {Address}, because it receives nothing while data accumulates. "
            + "If that silo is running, check the network and the firewalls between the two.")]
    private static partial void LogStalled(ILogger logger, EndPoint? address);
}
