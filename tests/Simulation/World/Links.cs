using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// The connections of a run with limited resources. Like Orleans over TCP, each direction has a bandwidth and an ordered send
/// queue. A timeout does not remove a message from the queue; only its transmission or the exit of either process does.
/// Two nodes may have a second connection that has stalled, which then takes about half of their messages.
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

    /// <summary>Returns the bytes that a node has queued on its stalled connection to another, or null without one.</summary>
    public long? StalledAt(int from, int to) => Find(from, to).Second?.QueuedBytes;

    /// <summary>Returns the bytes of batches and snapshots that were ever queued for a node.</summary>
    public long PayloadTo(int node) => _links.Where(link => link.Key.To == node).Sum(link => link.Value.PayloadBytes);

    public void Send(int from, int to, int payloadBytes, Action arrive)
    {
        var link = Find(from, to);
        if (link.Second is { } second && second.Random.Chance(500))
        {
            second.QueuedBytes += HeaderBytes + payloadBytes;
            var isDetected = second.Detector.OnSent(HeaderBytes + payloadBytes, world.Queue.NowUs / 1000);
            if (isDetected && world.InjectedBug != InjectedBug.StalledConnectionKept)
            {
                CloseSecond(from, to);
            }

            return;
        }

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

    /// <summary>Adds a second connection that transmits nothing. It lasts until a node closes it or exits.</summary>
    public void StallSecond(int one, int other)
    {
        Find(one, other).Second = new(world.Fork());
        Find(other, one).Second = new(world.Fork());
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
        foreach (var ((from, to), link) in _links.Where(link => link.Key.From == node || link.Key.To == node))
        {
            link.Queue.Clear();
            (link.QueuedBytes, link.IsBusy) = (0, false);
            link.Connection++;
            CloseSecond(from, to);
        }
    }

    /// <summary>Closes the second connection, if any, and notifies both nodes.</summary>
    public void CloseSecond(int one, int other)
    {
        _links.GetValueOrDefault((one, other))?.Second = null;
        _links.GetValueOrDefault((other, one))?.Second = null;
        world.Nodes[one].Replica?.Flow.OnConnectionClosed();
        world.Nodes[other].Replica?.Flow.OnConnectionClosed();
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

    // Orleans alternates between connections, but other traffic makes that random for the messages of one store.
    private sealed record StalledConnection(DeterministicRandom Random)
    {
        public StallDetector Detector { get; } = new(minBytes: 160);

        public long QueuedBytes { get; set; }
    }

    private sealed class Link
    {
        public StalledConnection? Second { get; set; }

        public Queue<(int Bytes, Action Arrive)> Queue { get; } = new();

        public long BytesPerSecond { get; set; } = FastBytesPerSecond;

        public long QueuedBytes { get; set; }

        public long PayloadBytes { get; set; }

        public bool IsBusy { get; set; }

        public int Connection { get; set; }
    }
}
