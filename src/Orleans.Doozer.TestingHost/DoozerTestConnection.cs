namespace Orleans.Doozer.TestingHost;

/// <summary>
/// One application's network path to a store, which a test can partition without affecting other clients. It uses the TCP
/// transport, and closes with its store.
/// </summary>
public sealed class DoozerTestConnection
{
    private readonly ClientPortSet _ports;
    private readonly Lazy<DoozerClient> _client;

    internal DoozerTestConnection(ClientPortSet ports, Func<DoozerClient> connect)
    {
        _ports = ports;
        _client = new(connect);
    }

    /// <summary>Gets the URI for an application that uses this path.</summary>
    public string ConnectionString => _ports.ConnectionString;

    /// <summary>Gets a client that uses this path. It has its own lease.</summary>
    public IDoozer Client => _client.Value;

    /// <summary>Stops all traffic on this path. Connections stay open, so clients notice only by their timeouts.</summary>
    public void Partition() => _ports.Partition();

    /// <summary>Ends the partition. Delayed requests may still arrive, as on a real network.</summary>
    public void Heal() => _ports.Heal();
}
