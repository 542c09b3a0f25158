using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>
/// Carries a replica's messages to other nodes and the answers back to the replica. A call that fails or times out is a
/// lost message: the protocol sends again what it still needs. Only a step may call it.
/// </summary>
internal sealed class PeerSender(StoreHost host, StoreHostServices services)
{
    private const int OutstandingCalls = 256;
    private readonly Dictionary<NodeId, Peer> _peers = [];
    private readonly List<Peer> _touched = [];

    /// <summary>Takes a message; it leaves with <see cref="Flush"/>.</summary>
    public void Add(Outgoing outgoing)
    {
        if (!_peers.TryGetValue(outgoing.To, out var peer))
        {
            // Somebody may have asked under a name that he made up: nothing is kept for it.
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

    /// <summary>Sends what was added: all Accepts for a peer in one call.</summary>
    public void Flush()
    {
        var envelope = services.Envelope;
        foreach (var peer in _touched)
        {
            if (services.Peers.Find(host.Store, peer.Node) is not { } way)
            {
                peer.Accepts.Clear();
                peer.Others.Clear();
                continue;
            }

            if (peer.Accepts.Count > 0 && peer.Begin(OutstandingCalls))
            {
                _ = ReceiveAllAsync(peer, way.AcceptAsync(envelope, [.. peer.Accepts]));
            }

            foreach (var message in peer.Others)
            {
                if (peer.Begin(OutstandingCalls))
                {
                    _ = ReceiveAsync(peer, way.AskAsync(envelope, message));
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
            StoreLog.MessageLost(services.Logger, host.Store, peer.Node, exception.Message);
        }
        finally
        {
            peer.End();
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
            StoreLog.MessageLost(services.Logger, host.Store, peer.Node, exception.Message);
        }
        finally
        {
            peer.End();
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

        /// <summary>Whether another call may be under way: a peer that does not answer must not collect calls without end.</summary>
        public bool Begin(int limit)
        {
            if (Interlocked.Increment(ref _outstanding) <= limit)
            {
                return true;
            }

            Interlocked.Decrement(ref _outstanding);
            return false;
        }

        public void End() => Interlocked.Decrement(ref _outstanding);
    }
}
