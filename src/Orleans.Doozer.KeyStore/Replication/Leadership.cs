using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Tracks the current leader. On the leader, it also tracks the followers, their liveness and the heartbeat schedule.
/// </summary>
internal sealed class Leadership(ConsensusTimes times, BallotBackoff backoff)
{
    private const long AnnounceMs = 3;
    private readonly SortedDictionary<NodeId, long> _lastReplyMs = [];
    private List<NodeId> _followers = [];
    private Ballot _resigned;
    private Slot _announced;
    private Slot _partlyAnnounced;  // the followers without a report of this slot have its announcement
    private Slot _decided;
    private long _decidedMs;        // when the latest decision was observed
    private long? _unannouncedMs;   // since when a decision has been unannounced
    private long _sentMs;
    private long _proposedMs;
    private long _refreshedMs;
    private long _sinceMs;

    public NodeId Leader { get; private set; }

    public Ballot Ballot { get; private set; }

    /// <summary>Gets the announced idle heartbeat interval, or 0 for the normal interval.</summary>
    public long IdleHeartbeatMs { get; private set; }

    /// <summary>Gets whether the last proposal followed a decision soon enough to announce it.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>
    /// Records the leader. Returns false if its ballot is older than the current one, or its leader has resigned.
    /// </summary>
    public bool Follow(NodeId leader, Ballot ballot)
    {
        if (ballot < Ballot || !(ballot > _resigned))
        {
            return false;
        }

        Leader = leader;
        Ballot = ballot;
        return true;
    }

    /// <summary>Clears the known leader.</summary>
    public void ClearLeader() => Leader = NodeId.None;

    /// <summary>
    /// Records that the leader resigned. It never leads under this ballot again, but its earlier messages may still arrive.
    /// </summary>
    public void OnResigned(Ballot ballot)
    {
        _resigned = ballot;
        ClearLeader();
    }

    /// <summary>Records that this node started to request promises.</summary>
    public void Campaign(long nowMs) => _sinceMs = nowMs;

    /// <summary>Records that this node became the leader.</summary>
    public void Begin(long nowMs)
    {
        _lastReplyMs.Clear();
        _sinceMs = nowMs;
        _sentMs = nowMs - times.HeartbeatMs;
        _proposedMs = nowMs;
        IdleHeartbeatMs = 0;
        _refreshedMs = nowMs;
        _announced = Slot.Zero;
        _partlyAnnounced = Slot.Zero;
        _decided = Slot.Zero;
        _unannouncedMs = null;
        IsBusy = false;
    }

    /// <summary>Records that a majority has voted for a proposal of this leader.</summary>
    public void OnDecided(long nowMs) => _sinceMs = nowMs;

    public void OnReply(NodeId follower, long nowMs) => _lastReplyMs[follower] = nowMs;

    /// <summary>
    /// Determines whether a campaign or a leader has lacked a majority for so long that it should yield to other nodes.
    /// </summary>
    public bool IsLost(bool leading, VotingConfiguration voters, NodeId self, long nowMs)
    {
        var timeoutMs = backoff.Factor * (leading ? times.LeaderSilenceMs : 2 * times.ElectionMaxMs);
        return nowMs - _sinceMs > timeoutMs
            && !(leading && voters.IsQuorum(
                voter => voter == self || (_lastReplyMs.TryGetValue(voter, out var heard) && nowMs - heard <= timeoutMs)));
    }

    public long HeartbeatDueMs => _sentMs + Math.Max(times.HeartbeatMs, IdleHeartbeatMs);

    public bool IsHeartbeatDue(long nowMs) => nowMs >= HeartbeatDueMs;

    /// <summary>
    /// Determines whether to refresh the follower list. This must not depend on the heartbeat timer: under load, announcements
    /// replace heartbeats, so a newly registered node would never be contacted.
    /// </summary>
    public bool IsRefreshDue(long nowMs)
    {
        if (nowMs - _refreshedMs < times.HeartbeatMs)
        {
            return false;
        }

        _refreshedMs = nowMs;
        return true;
    }

    /// <summary>Sets the followers to the voters of upcoming slots and every node registered under /ctl/node.</summary>
    public void SetFollowers(NodeId self, IReadOnlyList<VotingConfiguration> configurations, IReadOnlyList<NodeId> registered)
    {
        var followers = new SortedSet<NodeId>(registered);
        foreach (var configuration in configurations)
        {
            followers.UnionWith(configuration.Voters);
        }

        followers.Remove(self);
        _followers = [.. followers];
    }

    /// <summary>
    /// Gets the deadline for announcing decisions unless a proposal does so first, or null if all are announced.
    /// </summary>
    public long? AnnouncementDueMs => _unannouncedMs + AnnounceMs;

    /// <summary>Records a proposal, which also announces the decided slots to its voters.</summary>
    public void OnProposed(Slot decidedTo, VotingConfiguration voters, long nowMs)
    {
        (_proposedMs, IdleHeartbeatMs) = (nowMs, 0);
        IsBusy = nowMs - _decidedMs < AnnounceMs;
        if (_followers.TrueForAll(voters.Contains))
        {
            OnAnnounced(decidedTo);
        }
    }

    /// <summary>
    /// Determines whether decisions need a separate announcement: immediately if no write follows, and otherwise if none has
    /// followed within a few milliseconds. Announcing every write to every follower costs a single client about 14% of its
    /// throughput.
    /// </summary>
    public bool IsAnnouncementDue(Slot decidedTo, bool idle, long nowMs)
    {
        if (decidedTo > _decided)
        {
            (_decided, _decidedMs) = (decidedTo, nowMs);
        }

        if (decidedTo <= _announced)
        {
            return false;
        }

        _unannouncedMs ??= nowMs;
        return (idle && !IsBusy) || nowMs >= AnnouncementDueMs;
    }

    /// <summary>
    /// Sends a heartbeat to all followers, and offers leadership to <paramref name="successor"/>, if any.
    /// <paramref name="mayIdle"/> specifies whether all followers support the idle heartbeat interval.
    /// </summary>
    public void Send(Heartbeat heartbeat, Proposer proposer, bool mayIdle, NodeId successor, long nowMs, List<Outgoing> outbox)
    {
        // A follower that missed the last heartbeat or did not reply may have failed, or may not know the leader yet.
        var isIdle = mayIdle && nowMs - _proposedMs > times.LeaderSilenceMs
            && _followers.TrueForAll(follower => _lastReplyMs.GetValueOrDefault(follower, long.MinValue) >= _sentMs);
        IdleHeartbeatMs = isIdle ? times.RestMs : 0;
        _sentMs = nowMs;
        OnAnnounced(heartbeat.DecidedTo);
        foreach (var follower in _followers)
        {
            outbox.Add(new(follower, heartbeat with
            {
                Confirmed = proposer.ConfirmedBy(follower),
                RestMs = IdleHeartbeatMs,
                OffersLeadership = follower == successor,
            }));
        }
    }

    /// <summary>
    /// Announces a decision to the followers that cannot make it themselves. A follower that was sent the leader's vote gets
    /// the announcement only if its own vote, or its reply that it is ready, is late. This does not count as the periodic
    /// heartbeat.
    /// </summary>
    public void AnnounceToUninformed(
        Heartbeat heartbeat, VoteReporter reporter, Proposer proposer, long nowMs, List<Outgoing> outbox)
    {
        var slot = heartbeat.DecidedTo;
        var isLate = nowMs >= AnnouncementDueMs;
        var isWaiting = false;
        foreach (var follower in _followers)
        {
            var confirmed = proposer.ConfirmedBy(follower);
            var isInformed = reporter.IsInformed(follower);
            var isCovered = isInformed ? confirmed >= slot && reporter.IsReady(follower) : _partlyAnnounced == slot;
            if (isCovered)
            {
                continue;
            }

            if (isInformed && !isLate)
            {
                isWaiting = true;
                continue;
            }

            outbox.Add(new(follower, heartbeat with { Confirmed = confirmed, RestMs = IdleHeartbeatMs }));
        }

        _partlyAnnounced = slot;
        if (!isWaiting)
        {
            OnAnnounced(slot);
        }
    }

    private void OnAnnounced(Slot decidedTo)
    {
        _announced = decidedTo;
        _unannouncedMs = null;
    }
}
