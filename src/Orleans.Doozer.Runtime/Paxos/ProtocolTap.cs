using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Records the latest protocol events of one store on this node. Recording starts at the first read; until then, each message
/// costs only one field check. After a period without reads, recording stops and the events are discarded.
/// </summary>
internal sealed class ProtocolTap(TimeProvider time)
{
    /// <summary>The number of events that are retained.</summary>
    public const int Capacity = 2048;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);
    private static readonly int Kinds = Enum.GetValues<ProtocolKind>().Length;
    private readonly Lock _lock = new();
    private long[] _counts = [];
    private ProtocolEvent[] _ring = [];
    private long _last;
    private long _readAt;
    private volatile bool _isOn;

    /// <summary>Gets whether recording is on. Check it before building an event.</summary>
    public bool IsOn => _isOn;

    /// <summary>Returns the counts and the newest events after an event number, and starts recording.</summary>
    public (long[] Counts, ProtocolEvent[] Events, long Last) Read(long after, int limit)
    {
        lock (_lock)
        {
            _readAt = time.GetTimestamp();
            if (!_isOn)
            {
                _ring = new ProtocolEvent[Capacity];
                _counts = new long[Kinds];
                _isOn = true;
            }

            // A number from before the node's last restart may be higher than any that it has assigned since.
            var known = after > _last ? 0 : after;
            var first = Math.Max(Math.Max(known + 1, _last - Math.Min(limit, Capacity) + 1), 1);
            var events = new List<ProtocolEvent>();
            for (var number = first; number <= _last; number++)
            {
                // Events from before recording last stopped were discarded.
                if (_ring[number % Capacity] is { } kept)
                {
                    events.Add(kept);
                }
            }

            return ([.. _counts], [.. events], _last);
        }
    }

    /// <summary>Stops recording if there was no recent read. It is called periodically.</summary>
    public void Expire()
    {
        if (!_isOn)
        {
            return;
        }

        lock (_lock)
        {
            if (time.GetElapsedTime(_readAt) > IdleTimeout)
            {
                _isOn = false;
                _ring = [];
                _counts = [];
            }
        }
    }

    public void Sent(NodeId to, Message message) => Add(Describe(message), incoming: false, to);

    public void Received(NodeId from, Message message) => Add(Describe(message), incoming: true, from);

    public void Decided(Slot slot) => Add(new() { Kind = ProtocolKind.Decided, Slot = slot });

    public void LeaderChanged(NodeId leader, Ballot ballot) =>
        Add(new() { Kind = ProtocolKind.Leader, Peer = leader, Ballot = ballot });

    public void VotersChanged(VotingConfiguration? voters, Slot from) =>
        Add(new() { Kind = ProtocolKind.Voters, Voters = voters?.Voters ?? [], Slot = from });

    /// <summary>Converts a message to an event. Returns null for an unknown message, which must not stop the node.</summary>
    internal static ProtocolEvent? Describe(Message message) => message switch
    {
        PreVote => new() { Kind = ProtocolKind.PreVote },
        PreVoteReply reply => new() { Kind = ProtocolKind.PreVoteReply, IsGranted = reply.Granted },
        Prepare prepare => new() { Kind = ProtocolKind.Prepare, Ballot = prepare.Ballot, Slot = prepare.From },
        Promise promise => new()
        {
            Kind = ProtocolKind.Promise,
            Ballot = promise.Ballot,
            Slot = promise.From,
            Entries = promise.Entries.Length,
        },
        Accept accept => new()
        {
            Kind = ProtocolKind.Accept,
            Ballot = accept.Entry.Ballot,
            Slot = accept.Entry.Slot,
            Bytes = accept.Entry.Batch.Length,
        },
        Accepted accepted => new() { Kind = ProtocolKind.Accepted, Ballot = accepted.Ballot, Slot = accepted.Slot },
        Rejected rejected => new() { Kind = ProtocolKind.Rejected, Ballot = rejected.Ballot, Promised = rejected.Promised },
        AlreadyDecided already => new()
        {
            Kind = ProtocolKind.AlreadyDecided,
            Ballot = already.Ballot,
            Slot = already.ReleasedTo,
        },
        Fetch fetch => new() { Kind = ProtocolKind.Fetch, Slot = fetch.From },
        Fetched fetched => new() { Kind = ProtocolKind.Fetched, Slot = fetched.DecidedTo, Entries = fetched.Entries.Length },
        Heartbeat => new() { Kind = ProtocolKind.Heartbeat },
        HeartbeatReply => new() { Kind = ProtocolKind.HeartbeatReply },
        HighestAcceptedQuery => new() { Kind = ProtocolKind.HighestAcceptedQuery },
        HighestAccepted => new() { Kind = ProtocolKind.HighestAccepted },
        AppliedQuery => new() { Kind = ProtocolKind.AppliedQuery },
        AppliedReply => new() { Kind = ProtocolKind.AppliedReply },
        _ => null,
    };

    private void Add(ProtocolEvent? item, bool incoming, NodeId peer)
    {
        if (item is not null)
        {
            Add(item with { IsIncoming = incoming, Peer = peer });
        }
    }

    private void Add(ProtocolEvent item)
    {
        lock (_lock)
        {
            if (!_isOn)
            {
                return;
            }

            _counts[(int)item.Kind]++;

            // Heartbeats and queries occur several times per second, and would push all other events out of the ring.
            if (item.Kind < ProtocolKind.Heartbeat)
            {
                _last++;
                _ring[_last % Capacity] = item with { Number = _last, At = time.GetUtcNow() };
            }
        }
    }
}
