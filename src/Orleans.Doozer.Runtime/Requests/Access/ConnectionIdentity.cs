using System.ComponentModel;
using Microsoft.AspNetCore.Connections;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>A connection feature that tracks which limit and group the connection counts against.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConnectionIdentity
{
    private readonly ConnectionContext _connection;
    private readonly ConnectionLimit? _authenticated;
    private (ConnectionLimit Limit, object Group, LinkedListNode<ConnectionContext> Node) _entry;

    internal ConnectionIdentity(ConnectionContext connection, ConnectionLimit anonymous, ConnectionLimit? authenticated)
    {
        (_connection, _authenticated) = (connection, authenticated);
        var address = AddressGroup.Of(connection.RemoteEndPoint);
        _entry = (anonymous, address, anonymous.Enter(address, connection));
    }

    /// <summary>Moves the connection to the limit for authenticated clients.</summary>
    /// <param name="identity">The client's identity. Connections with equal identities form a group.</param>
    /// <returns>The reason why the connection is rejected, or null if it is admitted.</returns>
    public string? Authenticate(object identity)
    {
        if (_authenticated is null)
        {
            return null;
        }

        if (_authenticated.TryEnter(identity, _connection, evictOwnGroup: false) is not { } entry)
        {
            return _authenticated.RejectionMessage;
        }

        Leave();
        _entry = (_authenticated, identity, entry);
        return null;
    }

    internal void Leave() => _entry.Limit.Leave(_entry.Group, _entry.Node);
}
