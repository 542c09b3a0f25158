using System.Collections.Concurrent;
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
    private static readonly TimeSpan RetransmitWindow = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecentInput = TimeSpan.FromMilliseconds(750);
    private readonly ConcurrentDictionary<MonitoredPipe, IPAddress?> _hosts = [];

    /// <summary>Occurs after Orleans has noticed the close, so any later message needs a new connection.</summary>
    public event Action? Closed;

    public void Watch(SiloConnectionOptions options)
    {
        options.ConfigureSiloInboundConnection(Watch);
        options.ConfigureSiloOutboundConnection(Watch);
    }

    private static IPAddress? HostOf(ConnectionContext connection) =>
        (connection.RemoteEndPoint as IPEndPoint)?.Address.MapToIPv6();

    private void Watch(IConnectionBuilder connections) => connections.Use(next => connection =>
    {
        // A token's callbacks run in reverse order of registration, so this one runs after Orleans' own.
        connection.ConnectionClosed.UnsafeRegister(static watch => ((SiloConnections)watch!).Closed?.Invoke(), this);
        var pipe = new MonitoredPipe(connection.Transport, time, () => OnSilent(connection), () => Close(connection));
        _hosts[pipe] = HostOf(connection);
        connection.ConnectionClosed.UnsafeRegister(closed => _hosts.TryRemove((MonitoredPipe)closed!, out _), pipe);
        connection.Transport = pipe;
        return next(connection);
    });

    // Two silos that dial simultaneously keep both connections, and Orleans alternates between them. If a firewall blocks one, a
    // leader keeps its followers, but most writes and lease renewals time out. Locks would expire before the connection stalls.
    private void OnSilent(ConnectionContext connection)
    {
        if (OperatingSystem.IsLinux() && connection is { LocalEndPoint: IPEndPoint local, RemoteEndPoint: IPEndPoint remote }
            && ReceivesFromHostOf(connection))
        {
            _ = Task.Run(() => CloseIfBlockedAsync(connection, local, remote));
        }
    }

    private bool ReceivesFromHostOf(ConnectionContext connection) =>
        _hosts.Any(other => Equals(other.Value, HostOf(connection)) && time.GetElapsedTime(other.Key.LastReceived) < RecentInput);

    // Closing a connection loses the application's messages too, so a retransmission must fail while the host is reachable.
    // Silence alone can be a pause of one of the host's silos, and earlier failures can be from an outage that has just ended.
    private async Task CloseIfBlockedAsync(ConnectionContext connection, IPEndPoint local, IPEndPoint remote)
    {
        try
        {
            var before = await TcpTable.CountRetransmitsAsync(local, remote);
            await Task.Delay(RetransmitWindow, time);
            if (before > 0 && await TcpTable.CountRetransmitsAsync(local, remote) > before && ReceivesFromHostOf(connection))
            {
                Close(connection);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            LogNoTcpTable(logger, exception.Message);
        }
    }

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

    [LoggerMessage(Level = LogLevel.Debug, Message = "The state of a silent connection could not be read: {Reason}")]
    private static partial void LogNoTcpTable(ILogger logger, string reason);
}
