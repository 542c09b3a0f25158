using Microsoft.AspNetCore.Connections;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>A connection feature that tracks which limit and group the connection counts against.</summary>
public sealed class ConnectionIdentity
{
    private readonly ConnectionContext _connection;
    private readonly ConnectionLimit? _known;
    private (ConnectionLimit Limit, object Group, LinkedListNode<ConnectionContext> Node) _place;

    internal ConnectionIdentity(ConnectionContext connection, ConnectionLimit nameless, ConnectionLimit? known)
    {
        (_connection, _known) = (connection, known);
        var address = AddressGroup.Of(connection.RemoteEndPoint);
        _place = (nameless, address, nameless.Enter(address, connection));
    }

    /// <summary>Moves the connection to the limit for authenticated clients.</summary>
    /// <param name="who">The client's identity. Connections with equal identities form a group.</param>
    /// <returns>The reason why the connection is rejected, or null if it is admitted.</returns>
    public string? Prove(object who)
    {
        if (_known is null)
        {
            return null;
        }

        if (_known.TryEnter(who, _connection, replacesItsLike: false) is not { } place)
        {
            return _known.Problem;
        }

        Leave();
        _place = (_known, who, place);
        return null;
    }

    internal void Leave() => _place.Limit.Leave(_place.Group, _place.Node);
}
