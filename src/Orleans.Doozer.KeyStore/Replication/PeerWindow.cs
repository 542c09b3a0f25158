using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The unacknowledged requests to one peer, like a <c>Progress</c> of etcd/raft's tracker. The peer is in one of three states:
/// <list type="bullet">
/// <item><b>Replicating</b>: it gets batches while its window has room. Other batches wait until they fit or are decided.</item>
/// <item><b>Probing</b>: it has left a request unanswered for an election timeout, and gets only small requests.</item>
/// <item><b>Catching up</b>: it has missed or declined a batch, so its link is left to the log or the snapshot that it fetches.
/// It replicates again when it lacks less than a window, or when a retry shows that the other voters are not enough.</item>
/// </list>
/// A request that carries or returns batches is never repeated while it is unacknowledged. A probe takes its place, whose reply
/// suggests a loss. It does not prove one, so <see cref="OvertakenRequests"/> bounds the repetitions.
/// </summary>
internal sealed class PeerWindow(NodeId peer, ReplicaOptions options)
{
    // Beyond this number, small requests are sent only at the pace of probes.
    private const int MaxSmallRequests = 256;

    // The reply to a fetch or a prepare is a page of batches, which the peer may queue on a stalled connection. Each kind has
    // its own allowance, because lost fetches must not prevent an election.
    private const int MaxOvertakenPages = 3;
    private const int BatchOverheadBytes = 256;
    private const long RoundTripLifetimeMs = 60_000;

    // No read uses round 0, and every version answers this request without waiting for its disk.
    private static readonly HighestAcceptedQuery Probe = new(0);
    private readonly Queue<Unacknowledged> _unacknowledged = new();
    private readonly SortedDictionary<Slot, Accept> _deferred = [];
    private readonly OvertakenRequests _overtakenBatches = new();
    private readonly OvertakenRequests _overtakenFetches = new();
    private readonly OvertakenRequests _overtakenPrepares = new();
    private long _batchBytes;
    private int _smallRequests;
    private (Ballot Ballot, Slot Slot) _newestBatch;
    private (long Sequence, long SentMs) _fetch;
    private long _prepareSequence;
    private long _closedSequence;         // requests up to this one may have been lost with a connection
    private long _acknowledged;
    private SkippedBatches? _skipped;     // null unless the peer is catching up
    private RetryTimer? _probes;
    private long _roundTripExpiresMs = long.MinValue;

    /// <summary>Gets the shortest round trip of about the last minute, or 0 if none was measured.</summary>
    public long ShortestRoundTripMs { get; private set; }

    /// <summary>Returns what to send for a request: the request itself, a probe, or null for nothing.</summary>
    public Message? Admit(Message request, long limitBytes, long nowMs)
    {
        if (request is Accept accept)
        {
            return AdmitBatch(accept, limitBytes, nowMs);
        }

        var isWithheld = request switch
        {
            Fetch => _fetch.Sequence > _acknowledged || _overtakenFetches.HaveReached(MaxOvertakenPages, nowMs),
            Prepare => _prepareSequence > _acknowledged || _overtakenPrepares.HaveReached(MaxOvertakenPages, nowMs),
            _ => false,
        };
        if (isWithheld)
        {
            return IsProbeDue(nowMs) ? Probe : null;
        }

        return _smallRequests < MaxSmallRequests || IsProbeDue(nowMs) ? request : null;
    }

    /// <summary>Returns the oldest waiting batch if it now fits, and drops those that no longer need a vote.</summary>
    public Accept? TakeDeferred(Proposer proposer, long limitBytes, long nowMs)
    {
        while (_deferred.Count > 0)
        {
            var accept = _deferred.First().Value;
            var isNeeded = proposer.IsInFlight(accept.Entry);
            if (isNeeded && !HasRoom(accept, limitBytes, nowMs))
            {
                return null;
            }

            _deferred.Remove(accept.Entry.Slot);
            if (isNeeded)
            {
                return accept;
            }

            _skipped ??= new(accept.Entry.Slot);
        }

        return null;
    }

    /// <summary>Counts an admitted request.</summary>
    public Outgoing Send(Message request, long sequence, long nowMs)
    {
        if (request is Fetch)
        {
            _fetch = (sequence, nowMs);
        }
        else if (request is Prepare)
        {
            _prepareSequence = sequence;
        }

        if (request is Accept { Entry: var entry })
        {
            var bytes = SizeOf(entry);
            _batchBytes += bytes;
            _unacknowledged.Enqueue(new(sequence, nowMs, bytes, entry.Ballot, entry.Slot));
        }
        else if (_smallRequests < MaxSmallRequests)
        {
            _smallRequests++;
            _unacknowledged.Enqueue(new(sequence, nowMs, 0, default, default));
        }

        return new(peer, request) { Sequence = sequence };
    }

    /// <summary>Returns when a fetch was sent, or null if it is not the latest one.</summary>
    public long? SentAtMs(Outgoing fetch) => fetch.Sequence == _fetch.Sequence ? _fetch.SentMs : null;

    /// <summary>Stops counting overtaken requests up to <paramref name="sequence"/>, because a send queue was dropped.</summary>
    public void OnConnectionClosed(long sequence)
    {
        _closedSequence = sequence;
        _overtakenBatches.Clear();
        _overtakenFetches.Clear();
        _overtakenPrepares.Clear();
    }

    /// <summary>Frees a request. The earlier ones leave the window too, but count as overtaken.</summary>
    public void OnReply(Outgoing request, Message? reply, long nowMs)
    {
        _overtakenBatches.Remove(request.Sequence);
        CountPages(_overtakenFetches, _fetch.Sequence, request, nowMs);
        CountPages(_overtakenPrepares, _prepareSequence, request, nowMs);
        _acknowledged = Math.Max(_acknowledged, request.Sequence);
        _probes = null;
        while (_unacknowledged.TryPeek(out var oldest) && oldest.Sequence <= request.Sequence)
        {
            _unacknowledged.Dequeue();
            _batchBytes -= oldest.BatchBytes;
            _smallRequests -= oldest.BatchBytes == 0 ? 1 : 0;
            if (oldest.Sequence == request.Sequence && reply is not null)
            {
                RecordRoundTrip(nowMs - oldest.SentMs, nowMs);
            }
            else if (oldest.BatchBytes > 0 && IsOvertaken(oldest.Sequence, request))
            {
                _overtakenBatches.Add(oldest.Sequence, oldest.BatchBytes, nowMs);
            }
        }

        if (reply is not HeartbeatReply progress)
        {
            return;
        }

        if (request.Message is Accept declined)
        {
            _skipped ??= new(declined.Entry.Slot);
        }
        else if (progress.Applied.Next >= _skipped?.First)
        {
            _skipped = null;
        }
    }

    private static int SizeOf(AcceptedEntry entry) => entry.Batch.Length + BatchOverheadBytes;

    private bool IsOvertaken(long sequence, Outgoing answered) => sequence > _closedSequence && sequence < answered.Sequence;

    /// <summary>Frees an answered request, and counts the newest request for a page if the reply has overtaken it.</summary>
    private void CountPages(OvertakenRequests overtaken, long newestSequence, Outgoing answered, long nowMs)
    {
        overtaken.Remove(answered.Sequence);
        if (newestSequence > _acknowledged && IsOvertaken(newestSequence, answered))
        {
            overtaken.Add(newestSequence, weight: 1, nowMs);
        }
    }

    private void RecordRoundTrip(long sampleMs, long nowMs)
    {
        if (sampleMs <= ShortestRoundTripMs || nowMs >= _roundTripExpiresMs)
        {
            (ShortestRoundTripMs, _roundTripExpiresMs) = (sampleMs, nowMs + RoundTripLifetimeMs);
        }
    }

    private Message? AdmitBatch(Accept accept, long limitBytes, long nowMs)
    {
        var entry = accept.Entry;
        var isRetry = entry.Ballot == _newestBatch.Ballot && entry.Slot <= _newestBatch.Slot;
        if (isRetry && IsUnacknowledged(entry))
        {
            return IsProbeDue(nowMs) ? Probe : null;
        }

        if (isRetry || entry.Ballot != _newestBatch.Ballot)
        {
            _skipped = null;
        }

        if (!isRetry)
        {
            _newestBatch = (entry.Ballot, entry.Slot);
        }

        if (_skipped is not null)
        {
            _skipped.Add(entry.Slot, SizeOf(entry), limitBytes);
            return null;
        }

        if (HasRoom(accept, limitBytes, nowMs))
        {
            return accept;
        }

        _deferred[entry.Slot] = accept;
        return isRetry && IsProbeDue(nowMs) ? Probe : null;
    }

    // The last batch may exceed the limit, so that a batch of any size can be sent. Empty batches never wait for one another,
    // because a new leader must fill many slots before it can expire a lease.
    private bool HasRoom(Accept accept, long limitBytes, long nowMs)
    {
        // The margin covers the batches of a healthy peer, whose heartbeat replies overtake the votes that wait for its disk.
        if (IsSilent(nowMs) || _overtakenBatches.HaveReached(limitBytes + (2L * options.BatchBytes), nowMs))
        {
            return false;
        }

        return _batchBytes == 0 || _batchBytes < limitBytes || accept.Entry.Batch.Length == 0;
    }

    private bool IsSilent(long nowMs) =>
        _unacknowledged.TryPeek(out var oldest) && nowMs - oldest.SentMs > options.Times.ElectionMaxMs;

    private bool IsUnacknowledged(AcceptedEntry entry) =>
        _unacknowledged.Any(sent => sent.Slot == entry.Slot && sent.Ballot == entry.Ballot);

    private bool IsProbeDue(long nowMs)
    {
        if (_probes is not null)
        {
            return _probes.IsDue(nowMs);
        }

        _probes = new(options.Times, nowMs);
        return true;
    }

    private readonly record struct Unacknowledged(long Sequence, long SentMs, int BatchBytes, Ballot Ballot, Slot Slot);

    /// <summary>The newest batches that the peer was not sent, as many as fit in its window.</summary>
    private sealed class SkippedBatches(Slot first)
    {
        private readonly Queue<(Slot Slot, int Bytes)> _batches = new();
        private long _bytes;

        public Slot First { get; private set; } = first;

        public void Add(Slot slot, int bytes, long limitBytes)
        {
            _batches.Enqueue((slot, bytes));
            _bytes += bytes;
            while (_bytes > limitBytes && _batches.Count > 1)
            {
                _bytes -= _batches.Dequeue().Bytes;
                First = _batches.Peek().Slot;
            }
        }
    }
}
