using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides which of a replica's requests are sent, so that the data queued for a slow or silent peer stays bounded. It keeps one
/// <see cref="PeerWindow"/> for each peer. The protocol tolerates lost messages, so withholding one never affects safety.
/// </summary>
/// <remarks>
/// The transport keeps a request queued after its call has timed out, so a timeout frees nothing. It can also have two
/// connections to a peer, so a reply proves only that its own request has left (<see cref="OvertakenRequests"/>).
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FlowControl
{
    // A larger window only delays the heartbeats that are queued behind it.
    private const long MaxPeerBytes = 8 << 20;
    private readonly NodeId _self;
    private readonly ReplicaOptions _options;
    private readonly Dictionary<NodeId, PeerWindow> _byPeer = [];     // only ever looked up by key
    private readonly List<PeerWindow> _windows = [];
    private readonly List<Outgoing> _offered = [];
    private long _sequence;

    internal FlowControl(NodeId self, ReplicaOptions options) => (_self, _options) = (self, options);

    /// <summary>Gets the round trip of recent fetches that returned entries, including their transfer, or 0 if unknown.</summary>
    internal long FetchRoundTripMs { get; private set; }

    /// <summary>
    /// Records that a request has left the transport. <paramref name="reply"/> is null if the peer or the transport rejected the
    /// call. The host must call this before it passes the reply to the replica, and never for a timeout.
    /// </summary>
    public void OnReply(Outgoing request, Message? reply, long nowMs)
    {
        if (!_byPeer.TryGetValue(request.To, out var window))
        {
            return;
        }

        if (reply is Fetched { Entries.Length: > 0 } && window.SentAtMs(request) is { } sentMs)
        {
            // The estimate rises at once and falls slowly, because an early retry transfers a whole page again.
            var sampleMs = nowMs - sentMs;
            FetchRoundTripMs = Math.Max(sampleMs, (FetchRoundTripMs + sampleMs) / 2);
        }

        window.OnReply(request, reply, nowMs);
    }

    /// <summary>Records that a connection has closed and dropped its queue. The transport does not identify its peer.</summary>
    public void OnConnectionClosed()
    {
        foreach (var window in _windows)
        {
            window.OnConnectionClosed(_sequence);
        }
    }

    /// <summary>Discards a peer's window, because its process is gone and the transport has dropped its queue.</summary>
    public void Forget(NodeId peer)
    {
        if (_byPeer.Remove(peer, out var window))
        {
            _windows.Remove(window);
        }
    }

    /// <summary>
    /// Returns the shortest recent round trip to a peer, which excludes queues and disks, or 0 if it is unknown.
    /// </summary>
    internal long ShortestRoundTripMs(NodeId peer) => _byPeer.GetValueOrDefault(peer)?.ShortestRoundTripMs ?? 0;

    /// <summary>Replaces a step's messages with those to send now, and numbers them.</summary>
    /// <param name="messages">The messages. Those to this node stay unchanged.</param>
    /// <param name="proposer">The proposer, whose undecided batches may have waited for room.</param>
    /// <param name="voters">The number of voters, which share the window's bytes.</param>
    /// <param name="nowMs">The time.</param>
    internal void Admit(List<Outgoing> messages, Proposer proposer, int voters, long nowMs)
    {
        var limitBytes = Math.Min(MaxPeerBytes, _options.WindowBytes / Math.Max(1, voters - 1));
        _offered.AddRange(messages);
        messages.Clear();
        foreach (var window in _windows)
        {
            while (window.TakeDeferred(proposer, limitBytes, nowMs) is { } accept)
            {
                messages.Add(window.Send(accept, ++_sequence, nowMs));
            }
        }

        foreach (var offered in _offered)
        {
            if (offered.To == _self)
            {
                messages.Add(offered);
                continue;
            }

            var window = WindowOf(offered.To);
            if (window.Admit(offered.Message, limitBytes, nowMs) is { } admitted)
            {
                messages.Add(window.Send(admitted, ++_sequence, nowMs));
            }
        }

        _offered.Clear();
    }

    private PeerWindow WindowOf(NodeId peer)
    {
        if (!_byPeer.TryGetValue(peer, out var window))
        {
            window = new(peer, _options);
            _byPeer.Add(peer, window);
            _windows.Add(window);
        }

        return window;
    }
}
