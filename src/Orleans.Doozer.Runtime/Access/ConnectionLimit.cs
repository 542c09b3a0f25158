using Microsoft.AspNetCore.Connections;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Limits the connections of a listener. At the limit, the address with the most connections loses its oldest one. A new
/// connection, such as a health probe, is therefore always admitted, and idle connections cannot lock out other clients.
/// </summary>
/// <remarks>
/// Authenticated connections count against a second limit and are grouped by identity, because a whole data center may share one
/// address. That limit rejects a new connection of the largest group, whose members would otherwise keep evicting each other.
/// </remarks>
public sealed class ConnectionLimit(int most)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<object, LinkedList<ConnectionContext>> _groups = [];
    private int _count;

    /// <summary>Adds a limit to a listener. Add it before TLS, so that it also counts unfinished handshakes.</summary>
    public static void Use(IConnectionBuilder listener, int most)
    {
        ArgumentNullException.ThrowIfNull(listener);
        var anonymous = new ConnectionLimit(ProcessLimits.MaxConnections(most));
        var known = new ConnectionLimit(ProcessLimits.MaxConnections(int.MaxValue));
        listener.Use(next => connection => anonymous.ServeAsync(connection, next, known));
    }

    /// <summary>
    /// Serves a connection until it closes or is evicted. After authentication (<see cref="ConnectionIdentity"/>), it counts
    /// against <paramref name="known"/>, or still against this limit if that is null.
    /// </summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, ConnectionLimit? known = null)
    {
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(next);
        var identity = new ConnectionIdentity(connection, this, known);
        connection.Features.Set(identity);
        try
        {
            await next(connection);
        }
        finally
        {
            identity.Leave();
        }
    }

    /// <summary>Gets the message for a rejected connection.</summary>
    internal string Problem =>
        $"this node has reached its limit of {most} connections: use another node, or raise the process's open-file limit";

    internal LinkedListNode<ConnectionContext> Enter(object group, ConnectionContext connection) =>
        TryEnter(group, connection, replacesItsLike: true)!;

    /// <summary>Admits a connection, or returns null if that would evict one of its own group and it may not.</summary>
    internal LinkedListNode<ConnectionContext>? TryEnter(object group, ConnectionContext connection, bool replacesItsLike)
    {
        var (place, loser) = Add(group, connection, replacesItsLike);
        loser?.Abort(new ConnectionAbortedException($"there are more than {most} connections"));
        return place;
    }

    private (LinkedListNode<ConnectionContext>? Entry, ConnectionContext? Evicted) Add(
        object group, ConnectionContext connection, bool replacesItsLike)
    {
        lock (_lock)
        {
            if (!_groups.TryGetValue(group, out var line))
            {
                _groups.Add(group, line = new());
            }

            var place = line.AddLast(connection);
            if (++_count <= most)
            {
                return (place, null);
            }

            var (largest, theirs) = _groups.MaxBy(other => other.Value.Count);
            if (largest.Equals(group) && !replacesItsLike)
            {
                Remove(group, place);
                return (null, null);
            }

            var oldest = theirs.First!;
            Remove(largest, oldest);
            return (place, oldest.Value);
        }
    }

    internal void Leave(object group, LinkedListNode<ConnectionContext> place)
    {
        lock (_lock)
        {
            // The list is null if the connection was evicted.
            if (place.List is not null)
            {
                Remove(group, place);
            }
        }
    }

    private void Remove(object group, LinkedListNode<ConnectionContext> place)
    {
        var line = place.List!;
        line.Remove(place);
        _count--;
        if (line.Count == 0)
        {
            _groups.Remove(group);
        }
    }
}
