using Microsoft.AspNetCore.Connections;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Bounds the connections of a listener. When there are too many, the address with the most of them loses its oldest. So whoever comes gets in, a probe for
/// instance, and nobody keeps others out by connecting and saying nothing. Who has proven an identity counts with those who have the same, in another limit: a
/// whole data centre may be behind one address. There the one that comes is refused, if its like have the most: they would only take turns.
/// </summary>
public sealed class ConnectionLimit(int most)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<object, LinkedList<ConnectionContext>> _groups = [];
    private int _count;

    /// <summary>Puts a limit on a listener; before the encryption, so that it also counts who does not get that far.</summary>
    public static void Use(IConnectionBuilder listener, int most)
    {
        ArgumentNullException.ThrowIfNull(listener);
        var (nameless, known) = (new ConnectionLimit(ProcessLimits.Connections(most)), new ConnectionLimit(ProcessLimits.Connections(int.MaxValue)));
        listener.Use(next => connection => nameless.ServeAsync(connection, next, known));
    }

    /// <summary>Serves a connection for as long as it has a place.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="next">What serves it.</param>
    /// <param name="known">Where it counts once it has an identity (<see cref="ConnectionIdentity"/>); null: here.</param>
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

    /// <summary>Why somebody finds no place.</summary>
    internal string Problem =>
        $"this node has reached its limit of {most} connections: use another node, or raise the process's open-file limit";

    internal LinkedListNode<ConnectionContext> Enter(object group, ConnectionContext connection) => TryEnter(group, connection, replacesItsLike: true)!;

    /// <summary>Null when there are too many of a group, and it does not replace the oldest of them.</summary>
    internal LinkedListNode<ConnectionContext>? TryEnter(object group, ConnectionContext connection, bool replacesItsLike)
    {
        var (place, loser) = Add(group, connection, replacesItsLike);
        loser?.Abort(new ConnectionAbortedException($"there are more than {most} connections"));
        return place;
    }

    private (LinkedListNode<ConnectionContext>? Place, ConnectionContext? Loser) Add(object group, ConnectionContext connection, bool replacesItsLike)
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
            // Null where it lost its place to another.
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
