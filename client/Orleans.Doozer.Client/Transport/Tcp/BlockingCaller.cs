using System.Diagnostics;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

/// <summary>
/// Calls any node without the thread pool, by performing the <see cref="ConnectionPolicy"/>'s actions synchronously. It uses only
/// the cluster that the client's other calls use. Only one thread at a time may call it.
/// </summary>
internal sealed class BlockingCaller(ClientPorts ports, string store) : IDisposable
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    // A paused or isolated node costs a whole timeout, so it is tried again only after all others.
    private readonly HashSet<string> _avoided = [];
    private BlockingConnection? _connection;
    private string? _cluster;
    private long _usedAt;

    /// <summary>Makes one attempt. The timeout applies to connecting to each node, and to the call.</summary>
    /// <exception cref="IOException">No node is reachable, or the selected one did not answer.</exception>
    public Response[] Call(Request[] requests, TimeSpan timeout)
    {
        var cluster = ports.GetCluster() ?? throw new IOException("the client has not connected yet");
        if (cluster.ClusterId != _cluster)
        {
            Disconnect();
            _cluster = cluster.ClusterId;
        }

        timeout = TimeSpan.FromTicks(Math.Min(timeout.Ticks, ConnectFailure.ConnectTimeout.Ticks));
        _usedAt = Stopwatch.GetTimestamp();
        return (_connection ?? Connect(cluster, timeout)).Call(requests, timeout);
    }

    /// <summary>Makes the next call prefer another node.</summary>
    public void AvoidNode()
    {
        if (_connection is not null)
        {
            _avoided.Add($"{_connection.Address}");
            Disconnect();
        }
    }

    public void DisconnectIfIdle()
    {
        if (Stopwatch.GetElapsedTime(_usedAt) > IdleTimeout)
        {
            _avoided.Clear();
            Disconnect();
        }
    }

    public void Dispose() => Disconnect();

    public void Disconnect()
    {
        _connection?.Dispose();
        _connection = null;
    }

    private BlockingConnection Connect(NodeInfo cluster, TimeSpan timeout)
    {
        NodeEndpoint[] endpoints =
        [
            .. ports.Uri.Addresses.Select(address => new NodeEndpoint($"{address}", $"{address}")),
            .. cluster.Members.Select(member => new NodeEndpoint(member.Address, member.Address, isSeed: false)),
        ];
        if (endpoints.All(endpoint => _avoided.Contains(endpoint.Address)))
        {
            _avoided.Clear();
        }

        // Each dial completes before the next one starts, so the policy needs no timer and uses the first node that answers.
        var policy = new ConnectionPolicy(endpoints, new(IsOnDemand: true), Random.Shared);
        policy.Connect(_avoided, asksAll: false);
        while (true)
        {
            switch (policy.Actions.Dequeue())
            {
                case ConnectionAction.Dial dial:
                    Dial(policy, dial.Endpoint, timeout);
                    break;
                case ConnectionStatus status:
                    return _connection ?? throw new IOException($"{status}");
            }
        }
    }

    private void Dial(ConnectionPolicy policy, NodeEndpoint endpoint, TimeSpan timeout)
    {
        try
        {
            policy.OnConnected(endpoint, Open(endpoint.Address, timeout));
        }
        catch (IOException exception)
        {
            Disconnect();
            _avoided.Add(endpoint.Address);
            policy.OnFailed(endpoint, new(FailureKind.Unreachable, exception.Message));
        }
    }

    private NodeInfo Open(string name, TimeSpan timeout)
    {
        if (!ServerAddress.TryParse(name, out var address))
        {
            throw new IOException("not a valid address");
        }

        _connection = new(address);
        var route = _connection.Open(ports.Uri with { Store = store }, timeout);

        // A copy of the cluster would confirm a lease that has expired in the original.
        return route.ClusterId == _cluster && route.Store == store
            ? new(route.ClusterId, route.ClusterName, route.Node, new(route.Revision), [])
            : throw new IOException("it serves another cluster or store");
    }
}
