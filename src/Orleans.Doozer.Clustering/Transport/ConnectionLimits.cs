namespace Orleans.Doozer.Clustering;

/// <summary>
/// Limits a listener's connections. Callers that have not yet proven to be cluster members have a separate, small limit, so a
/// flood of them cannot displace members. At a limit, the connection that has been idle longest is closed, never the new one, so
/// a node that sends its request immediately always gets a reply.
/// </summary>
/// <param name="unknown">The maximum number of connections from unknown callers.</param>
/// <param name="peers">The maximum number of connections from cluster members.</param>
internal sealed class ConnectionLimits(int unknown, int peers)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<IDisposable> _unknown = [];
    private readonly LinkedList<IDisposable> _peers = [];

    /// <summary>Adds a new connection, and closes another if the limit is exceeded.</summary>
    public LinkedListNode<IDisposable> Enter(IDisposable connection)
    {
        var entry = new LinkedListNode<IDisposable>(connection);
        lock (_gate)
        {
            _unknown.AddLast(entry);
        }

        MarkActive(entry, isPeer: false);
        return entry;
    }

    /// <summary>
    /// Records a request on a connection. <paramref name="isPeer"/> is true if this request or an earlier one identified the
    /// caller as a cluster member.
    /// </summary>
    public void MarkActive(LinkedListNode<IDisposable> entry, bool isPeer)
    {
        var (list, limit) = isPeer ? (_peers, peers) : (_unknown, unknown);
        IDisposable? evicted = null;
        lock (_gate)
        {
            // A connection can be evicted after its request was read. It must not displace an open one.
            if (entry.List is null)
            {
                return;
            }

            entry.List.Remove(entry);
            list.AddLast(entry);
            if (list.Count > limit)
            {
                evicted = list.First!.Value;
                list.RemoveFirst();
            }
        }

        evicted?.Dispose();
    }

    /// <summary>Removes a closed connection.</summary>
    public void Leave(LinkedListNode<IDisposable> entry)
    {
        lock (_gate)
        {
            entry.List?.Remove(entry);
        }
    }
}
