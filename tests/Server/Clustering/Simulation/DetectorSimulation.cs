namespace Orleans.Doozer.Clustering.Tests.Simulation;

public enum DetectorBug
{
    None,
    OneTimeoutIsProof,
    SilenceCountsDuringOutage,
    HeartbeatsBackOff,
    QueuedVotesRecorded,
    VotesCheckedOnlyBriefly,
    OnlyRefusalIsProof,
}

/// <summary>
/// Runs one silo's <see cref="FailureEvidence"/> in virtual time, with lost packets, wrong clocks, pauses and a register that loses
/// its majority. No running silo may be declared dead, and every failed one must be.
/// </summary>
/// <param name="seed">The source of all choices.</param>
/// <param name="isStarting">Whether the observer is a starting silo, or an active one that votes as Orleans does.</param>
/// <param name="bug">The injected bug.</param>
internal sealed class DetectorSimulation(int seed, bool isStarting, DetectorBug bug)
{
    // All times are in seconds, and each step takes one.
    private const int FaultsEnd = 200;
    private const int MaxBackoff = 60;
    private const int ProbePeriod = 3;
    private const int MissedProbesLimit = 3;
    private const int MaxLossBurst = 3;
    private const int DetectionLimit = 15;
    private readonly Random _random = new(seed);
    private readonly FailureEvidence _evidence = new(new DoozerTableOptions().SilentAfter);
    private readonly Dictionary<string, long> _alive = [];
    private readonly List<Peer> _peers = [];
    private readonly Queue<Peer> _votes = new();
    private int _now;
    private int _outageEnd;
    private int _pauseEnd;
    private int _voteFailures;
    private int _nextVote;
    private string? _violation;

    private enum Fate
    {
        Healthy,
        ProcessKilled,
        HostLost,
        Hung,

        /// <summary>The silo is healthy, but its version backs off after a failed heartbeat.</summary>
        EarlierVersion,

        /// <summary>The silo reaches the register, but not the observer.</summary>
        PartitionedFromObserver,
    }

    private bool HasMajority => _now >= _outageEnd;

    private DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch.AddSeconds(_now);

    /// <summary>Returns the first violation, or null if there is none.</summary>
    public string? Run()
    {
        AddPeers();
        var end = FaultsEnd + DetectionLimit + (isStarting ? 0 : MaxBackoff);
        for (; _now <= end && _violation is null; _now++)
        {
            InjectFaults();
            _peers.ForEach(SendHeartbeat);
            if (_now < _pauseEnd)
            {
                continue;
            }

            var hasObserved = Observe();
            if (!isStarting)
            {
                _peers.ForEach(Probe);
                WriteVotes();
            }
            else if (hasObserved)
            {
                TestSuspects();
            }
        }

        if (_peers.Find(HasFailed) is { } missed)
        {
            _violation ??= $"seed {seed}: failed silo {missed.Row.Silo} was never declared dead";
        }

        return _violation;
    }

    private void AddPeers()
    {
        Fate[] special = isStarting ? [Fate.EarlierVersion, Fate.PartitionedFromObserver] : [Fate.Hung];
        foreach (var fate in special.Concat([Fate.Healthy, Fate.ProcessKilled, Fate.HostLost]))
        {
            var row = new MembershipRow($"{fate}", "1", (int)SiloStatus.Active, "name", "host", null, 0, 0, 0, 0, 0, null);

            // A silo that failed before the start has no heartbeat at all, as after a full stop.
            _peers.Add(new(row, fate, _random.Next(-50, FaultsEnd), TimeSpan.FromHours(_random.Next(-1, 2))));
        }
    }

    private void InjectFaults()
    {
        if (HasMajority && _now < FaultsEnd - 10 && _random.Next(30) == 0)
        {
            _outageEnd = Math.Min(_now + _random.Next(1, 90), FaultsEnd);

            // A paused observer does not notice the outage.
            if (_random.Next(4) == 0 && _now > _pauseEnd + 10)
            {
                _pauseEnd = _outageEnd;
            }

            foreach (var peer in _peers)
            {
                peer.SharesOutage = _random.Next(2) == 0;
                peer.NextHeartbeatAfterOutage = _outageEnd + _random.Next(2);
            }
        }
    }

    private bool HasFailed(Peer peer) => peer.Fate is Fate.ProcessKilled or Fate.HostLost or Fate.Hung && _now >= peer.FailsAt;

    private int DrawBackoff(int failures) => _random.Next(1, (int)Math.Min(2 * Math.Pow(2, failures), MaxBackoff) + 1);

    private void SendHeartbeat(Peer peer)
    {
        if (HasFailed(peer) || _now < peer.NextHeartbeat)
        {
            return;
        }

        if (_now >= peer.NextHeartbeatAfterOutage)
        {
            _alive[peer.Row.Silo] = (UtcNow + peer.ClockSkew).UtcTicks;
            peer.HeartbeatFailures = 0;
        }
        else if (peer.Fate == Fate.EarlierVersion || bug == DetectorBug.HeartbeatsBackOff)
        {
            peer.HeartbeatFailures++;
            peer.NextHeartbeat = _now + DrawBackoff(peer.HeartbeatFailures);
        }
    }

    private bool Observe()
    {
        if (!HasMajority && bug != DetectorBug.SilenceCountsDuringOutage)
        {
            _evidence.OnOutage();
            return false;
        }

        _evidence.OnHeartbeats(TimeSpan.FromSeconds(_now), _peers.Select(peer => peer.Row), _alive);
        return true;
    }

    private ConnectResult Connect(Peer peer)
    {
        if (peer.LostInARow < MaxLossBurst && _now < FaultsEnd && _random.Next(3) == 0)
        {
            peer.LostInARow++;
            return ConnectResult.Unreachable;
        }

        peer.LostInARow = 0;
        return peer.Fate switch
        {
            Fate.PartitionedFromObserver => ConnectResult.Unreachable,
            Fate.HostLost when HasFailed(peer) => ConnectResult.Unreachable,
            Fate.ProcessKilled when HasFailed(peer) => ConnectResult.Refused,
            _ => ConnectResult.Connected,
        };
    }

    private void TestSuspects()
    {
        foreach (var peer in _peers.FindAll(peer => _evidence.IsSuspect(peer.Row.Silo, UtcNow)))
        {
            var connection = Connect(peer);
            _evidence.OnConnect(peer.Row.Silo, connection);
            var isDead = bug switch
            {
                DetectorBug.OneTimeoutIsProof => connection != ConnectResult.Connected,
                DetectorBug.OnlyRefusalIsProof => connection == ConnectResult.Refused,
                _ => _evidence.IsDead(peer.Row.Silo, UtcNow),
            };
            if (isDead && HasMajority)
            {
                DeclareDead(peer);
            }
        }
    }

    private void Probe(Peer peer)
    {
        if (_now % ProbePeriod != 0)
        {
            return;
        }

        var answers = !HasFailed(peer) && (HasMajority || !peer.SharesOutage);
        peer.MissedProbes = answers ? 0 : peer.MissedProbes + 1;
        if (peer.MissedProbes >= MissedProbesLimit)
        {
            _votes.Enqueue(peer);
        }
    }

    // Orleans retries a vote that failed, and drops one that was rejected. One vote can suffice for an eviction.
    private void WriteVotes()
    {
        while (_now >= _nextVote && _votes.TryDequeue(out var peer))
        {
            if (!HasMajority)
            {
                _votes.Enqueue(peer);
                _voteFailures++;
                _nextVote = _now + DrawBackoff(_voteFailures);
                return;
            }

            _voteFailures = 0;
            _evidence.OnConnect(peer.Row.Silo, Connect(peer));
            var isUnchecked = bug == DetectorBug.QueuedVotesRecorded
                || (bug == DetectorBug.VotesCheckedOnlyBriefly && _now > _outageEnd + DetectionLimit);
            if (isUnchecked || _evidence.AdmitsVote(peer.Row.Silo))
            {
                DeclareDead(peer);
            }
        }
    }

    private void DeclareDead(Peer peer)
    {
        _peers.Remove(peer);
        if (!HasFailed(peer))
        {
            _violation ??= $"seed {seed}: running silo {peer.Row.Silo} was declared dead, {_now - _outageEnd} s after an outage";
        }
    }

    private sealed record Peer(MembershipRow Row, Fate Fate, int FailsAt, TimeSpan ClockSkew)
    {
        /// <summary>Gets or sets whether the silo misses probes during the outage, as a paused acceptor does.</summary>
        public bool SharesOutage { get; set; }

        public int NextHeartbeat { get; set; }

        public int NextHeartbeatAfterOutage { get; set; }

        public int HeartbeatFailures { get; set; }

        public int LostInARow { get; set; }

        public int MissedProbes { get; set; }
    }
}
