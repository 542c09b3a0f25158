using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>
/// Reports that a connection to another silo has closed, which the kernel does however the remote process exits. The remote silo
/// is not identified, because two silos share one connection and the accepting side does not learn here which silo opened it.
/// </summary>
internal sealed class SiloConnections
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
        return next(connection);
    });
}
