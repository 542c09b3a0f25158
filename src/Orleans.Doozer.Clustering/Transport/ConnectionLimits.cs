namespace Orleans.Doozer.Clustering;

/// <summary>
/// Which connections a listener keeps when there are too many. Who has not yet spoken as one of the cluster shares few places with others like it, so a
/// flood of strangers leaves the peers theirs. When all are taken, the one that was silent for the longest goes, never the one that comes: a node that
/// speaks at once always gets an answer.
/// </summary>
/// <param name="unknown">How many connections of unknown peers are kept.</param>
/// <param name="peers">How many of the cluster.</param>
internal sealed class ConnectionLimits(int unknown, int peers)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<IDisposable> _unknown = [];
    private readonly LinkedList<IDisposable> _peers = [];

    /// <summary>Takes a new connection; ends another if there are too many.</summary>
    public LinkedListNode<IDisposable> Enter(IDisposable connection)
    {
        var place = new LinkedListNode<IDisposable>(connection);
        Put(place, _unknown, unknown);
        return place;
    }

    /// <summary>It has just spoken.</summary>
    /// <param name="place">The connection.</param>
    /// <param name="isPeer">Whether it did so as one of the cluster, now or before.</param>
    public void MarkActive(LinkedListNode<IDisposable> place, bool isPeer)
    {
        if (isPeer)
        {
            Put(place, _peers, peers);
        }
        else
        {
            Put(place, _unknown, unknown);
        }
    }

    /// <summary>It has ended.</summary>
    public void Leave(LinkedListNode<IDisposable> place)
    {
        lock (_gate)
        {
            place.List?.Remove(place);
        }
    }

    private void Put(LinkedListNode<IDisposable> place, LinkedList<IDisposable> list, int limit)
    {
        IDisposable? longestSilent = null;
        lock (_gate)
        {
            place.List?.Remove(place);
            list.AddLast(place);
            if (list.Count > limit)
            {
                longestSilent = list.First!.Value;
                list.RemoveFirst();
            }
        }

        longestSilent?.Dispose();
    }
}
