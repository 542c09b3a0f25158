using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// The connections of a run with limited resources. Like Orleans over TCP, each direction has a bandwidth and an ordered send
/// queue. A timeout does not remove a message from the queue; only its transmission or the exit of either process does.
/// </summary>
internal sealed class Links(World world)
{
    private const long FastBytesPerSecond = 10_000_000;
    private const int HeaderBytes = 32;
    private readonly SortedDictionary<(int From, int To), Link> _links = [];

    /// <summary>Returns the bytes of the batches in a message.</summary>
    public static int PayloadOf(Message message) => message switch
    {
        Accept accept => accept.Entry.Batch.Length,
        Promise promise => promise.Entries.Sum(entry => entry.Batch.Length),
        Fetched fetched => fetched.Entries.Sum(entry => entry.Batch.Length),
        _ => 0,
    };

    /// <summary>Returns the bytes in a node's send queues.</summary>
    public long QueuedAt(int node) => _links.Where(link => link.Key.From == node).Sum(link => link.Value.QueuedBytes);

    /// <summary>Returns the bytes of batches and snapshots that were ever queued for a node.</summary>
    public long PayloadTo(int node) => _links.Where(link => link.Key.To == node).Sum(link => link.Value.PayloadBytes);

    public void Send(int from, int to, int payloadBytes, Action arrive)
    {
        var link = Find(from, to);
        link.Queue.Enqueue((HeaderBytes + payloadBytes, arrive));
        link.QueuedBytes += HeaderBytes + payloadBytes;
        link.PayloadBytes += payloadBytes;
        Transmit(link);
    }

    /// <summary>Sets the bandwidth of both directions. With 0, the link is dead and its messages stay queued.</summary>
    public void Limit(int one, int other, long bytesPerSecond)
    {
        foreach (var link in (Link[])[Find(one, other), Find(other, one)])
        {
            link.BytesPerSecond = bytesPerSecond;
            Transmit(link);
        }
    }

    public void Restore(int one, int other) => Limit(one, other, FastBytesPerSecond);

    public void RestoreAll()
    {
        foreach (var (from, to) in _links.Keys.ToList())
        {
            Restore(from, to);
        }
    }

    /// <summary>Closes the connections of a process that has exited, which drops their queues.</summary>
    public void Close(int node)
    {
        foreach (var (_, link) in _links.Where(link => link.Key.From == node || link.Key.To == node))
        {
            link.Queue.Clear();
            (link.QueuedBytes, link.IsBusy) = (0, false);
            link.Connection++;
        }
    }

    private Link Find(int from, int to)
    {
        if (!_links.TryGetValue((from, to), out var link))
        {
            _links.Add((from, to), link = new());
        }

        return link;
    }

    private void Transmit(Link link)
    {
        if (link.IsBusy || link.BytesPerSecond == 0 || !link.Queue.TryPeek(out var next))
        {
            return;
        }

        link.IsBusy = true;
        var connection = link.Connection;
        world.Queue.After(next.Bytes * 1_000_000L / link.BytesPerSecond, () =>
        {
            if (connection == link.Connection)
            {
                link.Queue.Dequeue();
                link.QueuedBytes -= next.Bytes;
                link.IsBusy = false;
                world.Queue.After(world.Options.DelayMinUs, next.Arrive);
                Transmit(link);
            }
        });
    }

    private sealed class Link
    {
        public Queue<(int Bytes, Action Arrive)> Queue { get; } = new();

        public long BytesPerSecond { get; set; } = FastBytesPerSecond;

        public long QueuedBytes { get; set; }

        public long PayloadBytes { get; set; }

        public bool IsBusy { get; set; }

        public int Connection { get; set; }
    }
}
