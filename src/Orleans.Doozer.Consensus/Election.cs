namespace Orleans.Doozer.Consensus;

/// <summary>Timing options of the consensus protocol, in milliseconds of the host's monotonic clock.</summary>
public sealed record ConsensusTimes
{
    private const long ShortestElectionMs = 50;
    private const long LongestMs = 3_600_000;

    /// <summary>Gets the leader's heartbeat interval. A shorter one detects a failed leader sooner; a longer one reduces idle
    /// traffic. The default is 75.</summary>
    public long HeartbeatMs { get; init; } = 75;

    /// <summary>Gets the minimum election timeout. The default is 300, or four missed heartbeats.</summary>
    public long ElectionMinMs { get; init; } = 300;

    /// <summary>Gets the maximum election timeout. The range keeps followers from competing. The default is 600.</summary>
    public long ElectionMaxMs { get; init; } = 600;

    /// <summary>Gets the delay before an unanswered message is resent. It doubles up to eight times this value. The default is
    /// 150.</summary>
    public long RetryMs { get; init; } = 150;

    /// <summary>Gets how long a leader waits for replies from a majority before it steps down. The default is 1,500.</summary>
    public long LeaderSilenceMs { get; init; } = 1500;

    /// <summary>Gets an idle leader's heartbeat interval. The leader announces it, and followers extend their election timeout
    /// accordingly.</summary>
    public long RestMs => Math.Max(HeartbeatMs, Math.Min(ElectionMinMs, LeaderSilenceMs / 3));

    /// <summary>What is wrong with them; null when a cluster works with them. They must also suit its network: whoever is silent for less than a message
    /// takes is not missed.</summary>
    public string? Describe() => this switch
    {
        { HeartbeatMs: var beat, ElectionMinMs: var silence } when beat is < 1 or > LongestMs || silence < 2 * beat =>
            "ElectionMinMs must be at least twice HeartbeatMs, which must be at least 1; otherwise healthy leaders are replaced",
        { ElectionMinMs: < ShortestElectionMs } =>
            $"ElectionMinMs must be at least {ShortestElectionMs}: timers fire about every 15 ms, so healthy leaders would be "
                + $"replaced",
        { ElectionMaxMs: var most, ElectionMinMs: var least } when most <= least =>
            "ElectionMaxMs must be greater than ElectionMinMs; otherwise elections may never complete",
        { ElectionMaxMs: > LongestMs } => $"ElectionMaxMs must be at most {LongestMs} (one hour)",
        { LeaderSilenceMs: var silence, HeartbeatMs: var beat } when 2 * silence < 3 * beat =>
            "LeaderSilenceMs must be at least one and a half times HeartbeatMs; otherwise healthy leaders step down too early",
        { RetryMs: < 1 or > LongestMs } => $"RetryMs must be between 1 and {LongestMs}",
        _ => null,
    };
}

/// <summary>
/// Decides when a voter should try to lead: after a randomized silence, and only when a majority misses the leader too (pre-vote).
/// It draws no ballot and changes nobody's promise.
/// </summary>
public sealed class Election(ConsensusTimes times, DeterministicRandom random)
{
    private const long PauseMs = 5;
    private const long YouthMs = 5_000;
    private long? _bornMs;
    private long _hurryEndMs = long.MinValue;
    private long _deadline = long.MinValue;
    private long _lastHeard = long.MinValue / 2;
    private readonly SortedSet<NodeId> _granted = [];
    private (long Round, long SinceMs) _succession = (-1, 0);
    private NodeId _preferred;
    private long _preferredMs = long.MinValue / 2;

    /// <summary>Which attempt at a pre-vote is under way or was the last.</summary>
    public long Round { get; private set; }

    /// <summary>Whether the answers to a pre-vote are awaited.</summary>
    public bool IsAsking { get; private set; }

    /// <summary>How much longer than usual the leader may be silent, as it said.</summary>
    public long RestMs { get; private set; }

    /// <summary>The leader spoke.</summary>
    /// <param name="nowMs">When.</param>
    /// <param name="restMs">After how long it speaks again if nothing happens; 0 for as soon as usual. No more is believed than this node's own settings allow.</param>
    public void HeardLeader(long nowMs, long restMs = 0)
    {
        Postpone(nowMs);
        _lastHeard = nowMs;
        RestMs = Math.Clamp(restMs, 0, times.RestMs);
        _deadline += RestMs;
    }

    /// <summary>The leader said that it leads no longer, or its process seems to have ended: this node looks for another as if it had been silent for long.
    /// Not at the same moment as the others, or they would compete. They may learn of it later, and deny their votes until then: so it asks again every few
    /// milliseconds, for as long as the shortest silence. A node that has just started leaves the lead to the others: it would be slow at first.</summary>
    public void LeaderLeft(long nowMs)
    {
        _lastHeard = long.MinValue / 2;
        if (!IsHurried(nowMs))
        {
            IsAsking = false;
            _hurryEndMs = nowMs + times.ElectionMinMs;
            _deadline = nowMs + random.Between(0, PauseMs) + (nowMs - _bornMs < YouthMs ? 8 * PauseMs : 0);
        }
    }

    /// <summary>Whether it does not wait for a silence, because the leader left a moment ago.</summary>
    public bool IsHurried(long nowMs) => nowMs < _hurryEndMs;

    /// <summary>Starts the silence anew. A pre-vote that is under way is over.</summary>
    public void Postpone(long nowMs)
    {
        _bornMs ??= nowMs;
        _hurryEndMs = long.MinValue;
        IsAsking = false;
        RestMs = 0;
        _deadline = nowMs + random.Between(times.ElectionMinMs, times.ElectionMaxMs);
    }

    /// <summary>When the silence will have been long enough.</summary>
    public long DueMs => _deadline;

    /// <summary>Whether the silence was long enough. The first call starts it.</summary>
    public bool IsDue(long nowMs)
    {
        if (_deadline == long.MinValue)
        {
            Postpone(nowMs);
        }

        return nowMs >= _deadline;
    }

    /// <summary>Whether this node misses the leader, so that it would vote for another.</summary>
    public bool MissesLeader(long nowMs) => nowMs - _lastHeard >= times.ElectionMinMs + RestMs;

    /// <summary>Whether this node helps a candidate to a majority. Of two that ask one after the other it helps the first until that one should lead: both
    /// would have a majority, and the second would unseat the first.</summary>
    public bool Prefers(NodeId candidate, long nowMs)
    {
        var isOver = nowMs - _preferredMs >= times.RetryMs;
        if (isOver)
        {
            (_preferred, _preferredMs) = (candidate, nowMs);
        }

        return isOver || candidate == _preferred;
    }

    /// <summary>Begins a pre-vote; in a hurry it asks again, and what was granted stays so.</summary>
    public PreVote Ask(Slot applied, long nowMs)
    {
        if (IsHurried(nowMs))
        {
            _deadline = nowMs + random.Between(PauseMs, 2 * PauseMs);
        }
        else
        {
            // Voters help only the first of those that ask. With times that hardly differ it could always be another one that comes too late.
            Postpone(nowMs);
            _deadline += random.Between(0, times.RetryMs);
        }

        if (!IsAsking)
        {
            Round++;
            IsAsking = true;
            _granted.Clear();
        }

        return new PreVote(Round, applied);
    }

    /// <summary>Begins or continues the pre-vote of a node that was offered leadership. Every heartbeat interrupts a pre-vote, so
    /// a repeated offer continues the same round, and a heartbeat without the offer cancels it.</summary>
    public PreVote AskAsSuccessor(Ballot leader, Slot applied, long nowMs)
    {
        if (Round != _succession.Round || nowMs - _succession.SinceMs > times.ElectionMaxMs)
        {
            _succession = (++Round, nowMs);
            _granted.Clear();
        }

        IsAsking = true;
        return new PreVote(Round, applied, leader);
    }

    /// <summary>Counts an answer.</summary>
    /// <returns>Whether a majority of each configuration has now granted this attempt; then it is over.</returns>
    public bool Count(NodeId from, PreVoteReply reply, IReadOnlyList<VotingConfiguration> configurations)
    {
        if (!IsAsking || reply.Round != Round || !reply.Granted)
        {
            return false;
        }

        _granted.Add(from);
        foreach (var configuration in configurations)
        {
            if (!configuration.IsQuorum(_granted.Contains))
            {
                return false;
            }
        }

        IsAsking = false;
        return true;
    }
}
