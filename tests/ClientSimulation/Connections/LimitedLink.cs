namespace Orleans.Doozer.ClientSimulation;

/// <summary>A client's uplink with limited capacity. A queued request is sent even if its caller has given up.</summary>
/// <param name="client">The client's machine.</param>
/// <param name="bytesPerSecond">The capacity.</param>
/// <param name="isFair">Whether the connections to the nodes take turns, packet by packet, instead of sharing one queue.</param>
internal sealed class LimitedLink(Machine client, int bytesPerSecond, bool isFair)
{
    private const int HeaderBytes = 200;
    private const int PacketBytes = 1500;
    private readonly Dictionary<string, Queue<Packet>> _queues = [];
    private readonly Queue<Queue<Packet>> _turns = new();

    /// <summary>The total size of all requests, without their headers.</summary>
    public long PayloadBytes { get; private set; }

    /// <summary>Completes when the last packet of a request has left.</summary>
    public Task SendAsync(Node node, int bytes)
    {
        PayloadBytes += bytes;
        var connection = isFair ? node.Id.Value : "";
        _queues.TryAdd(connection, new());
        var queue = _queues[connection];
        var wasIdle = _turns.Count == 0;
        if (queue.Count == 0)
        {
            _turns.Enqueue(queue);
        }

        var left = bytes + HeaderBytes;
        for (; left > PacketBytes; left -= PacketBytes)
        {
            queue.Enqueue(new(PacketBytes, null));
        }

        var sent = new TaskCompletionSource();
        queue.Enqueue(new(left, sent));
        if (wasIdle)
        {
            SendPacket();
        }

        return sent.Task;
    }

    private void SendPacket() => client.Post(TimeSpan.FromSeconds((double)_turns.Peek().Peek().Bytes / bytesPerSecond), () =>
    {
        var queue = _turns.Dequeue();
        var packet = queue.Dequeue();
        if (queue.Count > 0)
        {
            _turns.Enqueue(queue);
        }

        if (_turns.Count > 0)
        {
            SendPacket();
        }

        packet.Sent?.SetResult();
    });

    private sealed record Packet(int Bytes, TaskCompletionSource? Sent);
}
