namespace Orleans.Doozer.Clustering;

/// <summary>
/// Decides, from one silo's observations, whether another silo may be declared dead. It has no clock and performs no I/O.
/// </summary>
/// <remarks>
/// No silo can record a heartbeat while the register has no majority, so such an outage is no evidence against any of them.
/// Durations therefore count only while the observer reaches a majority, and an outage voids all earlier observations.
/// </remarks>
/// <param name="silentAfter">How long a heartbeat must stay unchanged before its silo is silent.</param>
internal sealed class FailureEvidence(TimeSpan silentAfter)
{
    /// <summary>How long a silo tries to join before it gives up.</summary>
    public static readonly TimeSpan MaxJoinTime = TimeSpan.FromMinutes(2);

    /// <summary>How long all connections must time out. One lost packet is enough to fail a single attempt.</summary>
    public static readonly TimeSpan UnreachableAfter = TimeSpan.FromSeconds(4);

    /// <summary>How long after an outage Orleans may submit votes that it queued. Its backoff is at most a minute.</summary>
    public static readonly TimeSpan RecoveryPeriod = TimeSpan.FromSeconds(75);

    // A longer gap between observations may hide an outage, for example because this process was paused.
    private static readonly TimeSpan MaxStep = TimeSpan.FromSeconds(2);
    private Dictionary<string, Observation> _silos = [];
    private TimeSpan? _lastObserved;
    private TimeSpan _timeWithMajority;
    private bool _hadOutage;

    /// <summary>Gets whether a vote that Orleans submits now may be based on probes from before the majority returned.</summary>
    public bool IsRecovering => _hadOutage && _timeWithMajority < RecoveryPeriod;

    /// <summary>Records that a call reached no majority of the register.</summary>
    public void OnOutage()
    {
        _silos.Clear();
        _lastObserved = null;
        _timeWithMajority = TimeSpan.Zero;
        _hadOutage = true;
    }

    /// <summary>Records the heartbeats that a majority reported at the monotonic time <paramref name="now"/>.</summary>
    public void OnHeartbeats(TimeSpan now, IEnumerable<MembershipRow> rows, IReadOnlyDictionary<string, long> alive)
    {
        if (_lastObserved is { } last)
        {
            _timeWithMajority += TimeSpan.FromTicks(Math.Min((now - last).Ticks, MaxStep.Ticks));
        }

        _lastObserved = now;
        _silos = rows.Where(row => (SiloStatus)row.Status is not (SiloStatus.Dead or SiloStatus.Created)).DistinctBy(row => row.Silo)
            .ToDictionary(row => row.Silo, row => Observe(row, MembershipRows.LastHeartbeat(row, alive)));
    }

    /// <summary>Records the result of connecting to a silo's port.</summary>
    public void OnConnect(string silo, ConnectResult result)
    {
        if (!_silos.TryGetValue(silo, out var seen))
        {
            return;
        }

        if (seen.Connection != result)
        {
            seen.Connection = result;
            seen.ConnectionSince = _timeWithMajority;
        }
    }

    /// <summary>Determines whether a starting silo must test a silo's port.</summary>
    /// <remarks>An old timestamp is only a hint, because it can also result from an outage or from a wrong clock.</remarks>
    public bool IsSuspect(string silo, DateTimeOffset utcNow) =>
        _silos.TryGetValue(silo, out var seen) && (IsSilent(seen) || seen.AgeAt(utcNow) > silentAfter);

    /// <summary>Determines whether a starting silo may mark a suspect as dead, after it has tested its port.</summary>
    public bool IsDead(string silo, DateTimeOffset utcNow)
    {
        if (!_silos.TryGetValue(silo, out var seen))
        {
            return false;
        }

        if (seen.Connection == ConnectResult.Refused)
        {
            return true;
        }

        if (seen.IsJoining && seen.AgeAt(utcNow) <= MaxJoinTime)
        {
            return false;
        }

        // A silo that is partitioned only from this one sends heartbeats. One whose clock was set back accepts connections.
        return IsSilent(seen)
            && seen.Connection == ConnectResult.Unreachable && _timeWithMajority - seen.ConnectionSince >= UnreachableAfter;
    }

    /// <summary>Determines whether Orleans' vote against a silo may be recorded.</summary>
    public bool AdmitsVote(string silo)
    {
        if (!IsRecovering)
        {
            return true;
        }

        // An accepted connection refutes no vote, because the kernel also accepts connections for a process that hangs.
        return _silos.TryGetValue(silo, out var seen)
            && (seen.Connection == ConnectResult.Refused || (IsSilent(seen) && !seen.IsJoining));
    }

    private bool IsSilent(Observation seen) => _timeWithMajority - seen.Since >= silentAfter;

    // Only a newer heartbeat counts. If the last one reached a minority, successive majorities can report different values.
    private Observation Observe(MembershipRow row, long heartbeat)
    {
        var isJoining = row.Status == (int)SiloStatus.Joining;
        if (_silos.TryGetValue(row.Silo, out var seen) && heartbeat <= seen.Heartbeat && isJoining == seen.IsJoining)
        {
            return seen;
        }

        return new Observation(heartbeat, _timeWithMajority, isJoining);
    }

    /// <summary>What is known about a silo since its newest heartbeat. A joining silo does not send heartbeats yet.</summary>
    private sealed record Observation(long Heartbeat, TimeSpan Since, bool IsJoining)
    {
        public ConnectResult? Connection { get; set; }

        public TimeSpan ConnectionSince { get; set; }

        public TimeSpan AgeAt(DateTimeOffset utcNow) => TimeSpan.FromTicks(utcNow.UtcTicks - Heartbeat);
    }
}
