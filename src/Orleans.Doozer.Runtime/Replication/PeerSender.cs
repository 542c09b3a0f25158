using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Replication;

/// <summary>
/// Sends a replica's messages to other nodes and delivers their replies to the replica. A call that fails or times out is a lost
/// message, and the protocol resends any that it still needs. Only a step may call it.
/// </summary>
internal sealed class PeerSender(StoreHost host, StoreHostServices services)
{
    private const int MaxOutstandingCalls = 256;
    private readonly Dictionary<NodeId, Peer> _peers = [];
    private readonly List<Peer> _touched = [];

    /// <summary>Buffers a message until <see cref="Flush"/>.</summary>
    public void Add(Outgoing outgoing)
    {
        if (!_peers.TryGetValue(outgoing.To, out var peer))
        {
            // No state is kept for an unknown node, because its id may come from a request with a made-up sender.
            if (services.Peers.Find(host.Store, outgoing.To) is null)
            {
                return;
            }

            peer = new Peer(outgoing.To);
            _peers.Add(outgoing.To, peer);
        }

        if (peer.Accepts.Count == 0 && peer.Others.Count == 0)
        {
            _touched.Add(peer);
        }

        if (outgoing.Message is Accept accept)
        {
            peer.Accepts.Add(accept);
        }
        else
        {
            peer.Others.Add(outgoing.Message);
        }
    }

    /// <summary>Sends the buffered messages. All Accept messages for a peer share one call.</summary>
    public void Flush()
    {
        var envelope = services.Envelope;
        foreach (var peer in _touched)
        {
            if (services.Peers.Find(host.Store, peer.Node) is not { } proxy)
            {
                peer.Accepts.Clear();
                peer.Others.Clear();
                continue;
            }

            if (peer.Accepts.Count > 0 && peer.TryBeginCall(MaxOutstandingCalls))
            {
                _ = ReceiveAllAsync(peer, proxy.AcceptAsync(envelope, [.. peer.Accepts]));
            }

            foreach (var message in peer.Others)
            {
                if (peer.TryBeginCall(MaxOutstandingCalls))
                {
                    _ = ReceiveAsync(peer, proxy.SendAsync(envelope, message));
                }
            }

            peer.Accepts.Clear();
            peer.Others.Clear();
        }

        _touched.Clear();
    }

    private async Task ReceiveAsync(Peer peer, Task<Message> call)
    {
        try
        {
            Deliver(peer, await call);
        }
        catch (Exception exception)
        {
            StoreLogMessages.MessageLost(services.Logger, host.Store, peer.Node, exception.Message);
        }
        finally
        {
            peer.EndCall();
        }
    }

    private async Task ReceiveAllAsync(Peer peer, Task<Message[]> call)
    {
        try
        {
            Deliver(peer, await call);
        }
        catch (Exception exception)
        {
            StoreLogMessages.MessageLost(services.Logger, host.Store, peer.Node, exception.Message);
        }
        finally
        {
            peer.EndCall();
        }
    }

    /// <summary>Delivers the replies of one call to one step.</summary>
    private void Deliver(Peer peer, params ReadOnlySpan<Message?> replies)
    {
        var inputs = new StoreInput[replies.Length];
        var count = 0;
        foreach (var reply in replies)
        {
            // A request in place of a reply has no caller, so its answer would come back as one of this node's own messages.
            if (reply is not (null or PeerRequest))
            {
                inputs[count++] = new MessageInput(peer.Node, reply, null);
            }
        }

        host.Post(inputs.AsSpan(0, count));
    }

    private sealed class Peer(NodeId node)
    {
        private int _outstanding;

        public NodeId Node => node;

        public List<Accept> Accepts { get; } = [];

        public List<Message> Others { get; } = [];

        /// <summary>Counts a call, or returns false at the limit, so that calls to an unresponsive peer cannot pile up.</summary>
        public bool TryBeginCall(int limit)
        {
            if (Interlocked.Increment(ref _outstanding) <= limit)
            {
                return true;
            }

            Interlocked.Decrement(ref _outstanding);
            return false;
        }

        public void EndCall() => Interlocked.Decrement(ref _outstanding);
    }
}
