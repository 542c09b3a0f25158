using System.ComponentModel;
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
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConnectionLimit(int limit)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<object, LinkedList<ConnectionContext>> _groups = [];
    private int _count;

    /// <summary>Adds a limit to a listener. Add it before TLS, so that it also counts unfinished handshakes.</summary>
    public static void Use(IConnectionBuilder listener, int limit)
    {
        ArgumentNullException.ThrowIfNull(listener);
        var anonymous = new ConnectionLimit(ProcessLimits.MaxConnections(limit));
        var authenticated = new ConnectionLimit(ProcessLimits.MaxConnections(int.MaxValue));
        listener.Use(next => connection => anonymous.ServeAsync(connection, next, authenticated));
    }

    /// <summary>
    /// Serves a connection until it closes or is evicted. After authentication (<see cref="ConnectionIdentity"/>), it counts
    /// against <paramref name="authenticated"/>, or still against this limit if that is null.
    /// </summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, ConnectionLimit? authenticated = null)
    {
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(next);
        var identity = new ConnectionIdentity(connection, this, authenticated);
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
    internal string RejectionMessage =>
        $"this node has reached its limit of {limit} connections: use another node, or raise the process's open-file limit";

    internal LinkedListNode<ConnectionContext> Enter(object group, ConnectionContext connection) =>
        TryEnter(group, connection, evictOwnGroup: true)!;

    /// <summary>Admits a connection, or returns null if that would evict one of its own group and it may not.</summary>
    internal LinkedListNode<ConnectionContext>? TryEnter(object group, ConnectionContext connection, bool evictOwnGroup)
    {
        var (entry, evicted) = Add(group, connection, evictOwnGroup);
        evicted?.Abort(new ConnectionAbortedException($"there are more than {limit} connections"));
        return entry;
    }

    private (LinkedListNode<ConnectionContext>? Entry, ConnectionContext? Evicted) Add(
        object group, ConnectionContext connection, bool evictOwnGroup)
    {
        lock (_lock)
        {
            if (!_groups.TryGetValue(group, out var members))
            {
                _groups.Add(group, members = new());
            }

            var entry = members.AddLast(connection);
            if (++_count <= limit)
            {
                return (entry, null);
            }

            var (largest, largestMembers) = _groups.MaxBy(other => other.Value.Count);
            if (largest.Equals(group) && !evictOwnGroup)
            {
                Remove(group, entry);
                return (null, null);
            }

            var oldest = largestMembers.First!;
            Remove(largest, oldest);
            return (entry, oldest.Value);
        }
    }

    internal void Leave(object group, LinkedListNode<ConnectionContext> entry)
    {
        lock (_lock)
        {
            // The list is null if the connection was evicted.
            if (entry.List is not null)
            {
                Remove(group, entry);
            }
        }
    }

    private void Remove(object group, LinkedListNode<ConnectionContext> entry)
    {
        var members = entry.List!;
        members.Remove(entry);
        _count--;
        if (members.Count == 0)
        {
            _groups.Remove(group);
        }
    }
}
