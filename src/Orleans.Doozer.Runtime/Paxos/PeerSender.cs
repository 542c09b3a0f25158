using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Sends a replica's messages to other nodes and delivers their replies to the replica. A call that fails or times out is a lost
/// message, and the protocol resends any that it still needs. <see cref="FlowControl"/> has already limited the messages, and
/// learns from here which of them have left Orleans' send queue. Only a step may call it.
/// </summary>
/// <remarks>
/// A reply goes to the runner that sent the request. A restarted replica numbers its read rounds from 1 again, so a late reply to
/// its predecessor would complete a read with stale data.
/// </remarks>
internal sealed class PeerSender(string store, ReplicaRunner runner, ReplicaServices services, FlowControl flow)
{
    private readonly Dictionary<NodeId, Peer> _peers = [];
    private readonly List<Peer> _touched = [];

    /// <summary>Buffers a message until <see cref="Flush"/>.</summary>
    public void Add(Outgoing outgoing)
    {
        if (!_peers.TryGetValue(outgoing.To, out var peer))
        {
            peer = new Peer(outgoing.To);
            _peers.Add(outgoing.To, peer);
        }

        if (peer.Accepts.Count == 0 && peer.Others.Count == 0)
        {
            _touched.Add(peer);
        }

        (outgoing.Message is Accept ? peer.Accepts : peer.Others).Add(outgoing);
    }

    /// <summary>Sends the buffered messages. All Accept messages for a peer share one call.</summary>
    public void Flush()
    {
        var envelope = services.Envelope;
        foreach (var peer in _touched)
        {
            if (services.Peers.Find(store, peer.Node) is not { } proxy)
            {
                // Orleans drops the queue of a silo that is not active. Its id may also come from a made-up sender.
                _peers.Remove(peer.Node);
                flow.Forget(peer.Node);
                continue;
            }

            if (peer.Accepts.Count > 0)
            {
                Outgoing[] requests = [.. peer.Accepts];
                var accepts = Array.ConvertAll(requests, static request => (Accept)request.Message);
                _ = ReceiveAllAsync(requests, proxy.AcceptAsync(envelope, accepts));
            }

            foreach (var request in peer.Others)
            {
                _ = ReceiveAsync(request, proxy.SendAsync(envelope, request.Message));
            }

            peer.Accepts.Clear();
            peer.Others.Clear();
        }

        _touched.Clear();
    }

    private async Task ReceiveAsync(Outgoing request, Task<Message> call)
    {
        try
        {
            var reply = await call;
            Deliver([request], [reply]);
        }
        catch (Exception exception)
        {
            OnFailed([request], exception);
        }
    }

    private async Task ReceiveAllAsync(Outgoing[] requests, Task<Message[]> call)
    {
        try
        {
            var replies = await call;
            Deliver(requests, replies);
        }
        catch (Exception exception)
        {
            OnFailed(requests, exception);
        }
    }

    /// <summary>Delivers the replies of one call to one step.</summary>
    private void Deliver(ReadOnlySpan<Outgoing> requests, ReadOnlySpan<Message?> replies)
    {
        var inputs = new StoreInput[Math.Min(requests.Length, replies.Length)];
        var count = 0;
        for (var i = 0; i < inputs.Length; i++)
        {
            // A request in place of a reply has no caller, so its answer would come back as one of this node's own messages.
            if (replies[i] is { } reply and not PeerRequest)
            {
                inputs[count++] = new MessageInput(requests[i].To, reply, null) { Request = requests[i] };
            }
        }

        runner.Post(inputs.AsSpan(0, count));
    }

    private void OnFailed(Outgoing[] requests, Exception exception)
    {
        StoreLogMessages.MessageLost(services.Logger, store, requests[0].To, exception.Message);
        services.Silo?.OnCallFailed(exception);

        // These failures are expected of a peer that is down or lacks the store. Others come from a filter or a serializer.
        var isExpected = exception is DoozerException or OrleansException or TimeoutException or OperationCanceledException;
        if (requests[0].Message is Fetch && !isExpected)
        {
            runner.Snapshots.RecordFailure(exception);
        }

        // A request that timed out may still be queued. Any other failure comes from the peer or from a closed connection.
        if (exception is not TimeoutException)
        {
            runner.Post(new ActionInput((_, nowMs, _) => Array.ForEach(requests, request => flow.OnReply(request, null, nowMs))));
        }
    }

    private sealed class Peer(NodeId node)
    {
        public NodeId Node => node;

        public List<Outgoing> Accepts { get; } = [];

        public List<Outgoing> Others { get; } = [];
    }
}
