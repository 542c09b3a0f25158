using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>Timing options of the consensus protocol, in milliseconds of the host's monotonic clock.</summary>
public sealed record ConsensusTimes
{
    private const long MinElectionMs = 50;
    private const long MaxTimeMs = 3_600_000;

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

    /// <summary>Returns the default options, scaled so that the minimum election timeout has the given length.</summary>
    public static ConsensusTimes ForElectionTimeout(long electionMs) => new()
    {
        HeartbeatMs = electionMs / 4,
        ElectionMinMs = electionMs,
        ElectionMaxMs = 2 * electionMs,
        RetryMs = electionMs / 2,
        LeaderSilenceMs = 5 * electionMs,
    };

    /// <summary>
    /// Returns a description of the first invalid option, or null if all are valid. The options must also suit the network: a
    /// timeout must be longer than the message latency.
    /// </summary>
    public string? Describe() => this switch
    {
        { HeartbeatMs: var beat, ElectionMinMs: var silence } when beat is < 1 or > MaxTimeMs || silence < 2 * beat =>
            "ElectionMinMs must be at least twice HeartbeatMs, which must be at least 1; otherwise healthy leaders are replaced",
        { ElectionMinMs: < MinElectionMs } =>
            $"ElectionMinMs must be at least {MinElectionMs}: timers fire about every 15 ms, so healthy leaders would be "
                + $"replaced",
        { ElectionMaxMs: var most, ElectionMinMs: var least } when most <= least =>
            "ElectionMaxMs must be greater than ElectionMinMs; otherwise elections may never complete",
        { ElectionMaxMs: > MaxTimeMs } => $"ElectionMaxMs must be at most {MaxTimeMs} (one hour)",
        { LeaderSilenceMs: var silence, HeartbeatMs: var beat } when 2 * silence < 3 * beat =>
            "LeaderSilenceMs must be at least one and a half times HeartbeatMs; otherwise healthy leaders step down too early",
        { RetryMs: < 1 or > MaxTimeMs } => $"RetryMs must be between 1 and {MaxTimeMs}",
        _ => null,
    };
}

/// <summary>
/// Decides when a voter should campaign: after a randomized election timeout, and only if a majority has also lost contact with
/// the leader (pre-vote). It chooses no ballot and changes no promise.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Election(ConsensusTimes times, DeterministicRandom random)
{
    private const long FastRetryMs = 5;
    private const long WarmUpMs = 5_000;
    private long? _startedMs;
    private long _fastElectionEndMs = long.MinValue;
    private long _deadline = long.MinValue;
    private long _lastHeard = long.MinValue / 2;
    private readonly SortedSet<NodeId> _granted = [];
    private (long Round, long SinceMs) _succession = (-1, 0);
    private NodeId _preferred;
    private long _preferredMs = long.MinValue / 2;

    /// <summary>Gets the number of the current or most recent pre-vote attempt.</summary>
    public long Round { get; private set; }

    /// <summary>Gets whether a pre-vote is in progress.</summary>
    public bool IsPreVoting { get; private set; }

    /// <summary>Gets the extension of the election timeout that an idle leader announced.</summary>
    public long IdleHeartbeatMs { get; private set; }

    /// <summary>
    /// Records a message from the leader and restarts the election timeout. <paramref name="idleHeartbeatMs"/> is the leader's idle
    /// heartbeat interval, or 0 for the normal one; it is capped by this node's own options.
    /// </summary>
    public void OnLeaderMessage(long nowMs, long idleHeartbeatMs = 0)
    {
        ResetTimeout(nowMs);
        _lastHeard = nowMs;
        IdleHeartbeatMs = Math.Clamp(idleHeartbeatMs, 0, times.RestMs);
        _deadline += IdleHeartbeatMs;
    }

    /// <summary>
    /// Starts a fast election because the leader resigned or its process appears to have exited. A random delay keeps the
    /// voters from competing. Other voters may notice later and deny the pre-vote until then, so it is repeated every few
    /// milliseconds for one minimum election timeout. A node that has just started waits longer, because it would be a slow
    /// leader at first.
    /// </summary>
    public void OnLeaderLost(long nowMs)
    {
        _lastHeard = long.MinValue / 2;
        if (!IsFastElection(nowMs))
        {
            IsPreVoting = false;
            _fastElectionEndMs = nowMs + times.ElectionMinMs;
            _deadline = nowMs + random.Between(0, FastRetryMs) + (nowMs - _startedMs < WarmUpMs ? 8 * FastRetryMs : 0);
        }
    }

    /// <summary>
    /// Determines whether a fast election is in progress, which skips the timeout because the leader just left.
    /// </summary>
    public bool IsFastElection(long nowMs) => nowMs < _fastElectionEndMs;

    /// <summary>Restarts the election timeout and cancels any pre-vote in progress.</summary>
    public void ResetTimeout(long nowMs)
    {
        _startedMs ??= nowMs;
        _fastElectionEndMs = long.MinValue;
        IsPreVoting = false;
        IdleHeartbeatMs = 0;
        _deadline = nowMs + random.Between(times.ElectionMinMs, times.ElectionMaxMs);
    }

    /// <summary>Multiplies the election timeout that has just been restarted (<see cref="BallotBackoff"/>).</summary>
    public void ExtendTimeout(long factor, long nowMs) => _deadline = nowMs + ((_deadline - nowMs) * factor);

    /// <summary>Gets the time at which the election timeout expires.</summary>
    public long DueMs => _deadline;

    /// <summary>Determines whether the election timeout has expired. The first call starts it.</summary>
    public bool IsDue(long nowMs)
    {
        if (_deadline == long.MinValue)
        {
            ResetTimeout(nowMs);
        }

        return nowMs >= _deadline;
    }

    /// <summary>Determines whether the leader has been silent for long enough that this node would vote for another.</summary>
    public bool HasLostLeader(long nowMs) => nowMs - _lastHeard >= times.ElectionMinMs + IdleHeartbeatMs;

    /// <summary>
    /// Determines whether this node supports a candidate. It supports only the first one until that candidate has had time to
    /// win. Otherwise two could both get a majority, and the second would unseat the first.
    /// </summary>
    public bool TrySupport(NodeId candidate, long nowMs)
    {
        var hasExpired = nowMs - _preferredMs >= times.RetryMs;
        if (hasExpired)
        {
            (_preferred, _preferredMs) = (candidate, nowMs);
        }

        return hasExpired || candidate == _preferred;
    }

    /// <summary>
    /// Begins a pre-vote. During a fast election it repeats the current one and keeps the grants received so far.
    /// </summary>
    public PreVote StartPreVote(Slot applied, long nowMs)
    {
        if (IsFastElection(nowMs))
        {
            _deadline = nowMs + random.Between(FastRetryMs, 2 * FastRetryMs);
        }
        else
        {
            // Voters support only the first candidate. With a narrow timeout range, the votes could split in every attempt.
            ResetTimeout(nowMs);
            _deadline += random.Between(0, times.RetryMs);
        }

        if (!IsPreVoting)
        {
            Round++;
            IsPreVoting = true;
            _granted.Clear();
        }

        return new PreVote(Round, applied);
    }

    /// <summary>Begins or continues the pre-vote of a node that was offered leadership. Every heartbeat interrupts a pre-vote, so
    /// a repeated offer continues the same round, and a heartbeat without the offer cancels it.</summary>
    public PreVote StartSuccessorPreVote(Ballot leader, Slot applied, long nowMs)
    {
        if (Round != _succession.Round || nowMs - _succession.SinceMs > times.ElectionMaxMs)
        {
            _succession = (++Round, nowMs);
            _granted.Clear();
        }

        IsPreVoting = true;
        return new PreVote(Round, applied, leader);
    }

    /// <summary>Counts a pre-vote reply.</summary>
    /// <returns>Whether a majority of each configuration has now granted this attempt, which completes it.</returns>
    public bool CountReply(NodeId from, PreVoteReply reply, IReadOnlyList<VotingConfiguration> configurations)
    {
        if (!IsPreVoting || reply.Round != Round || !reply.Granted)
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

        IsPreVoting = false;
        return true;
    }
}
