using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Tracks lease deadlines in the leader's memory. A renewal needs no log entry or disk write, only one round trip to a
/// majority, which all waiting requests share. These rules keep a lock from having two holders:
/// <list type="bullet">
/// <item>A lease is renewed only after a majority confirms, after the request arrived, that this node still leads. Any later
/// leader therefore starts after the request and sets a later deadline.</item>
/// <item>A new leader restarts every lease's full TTL. Before that, it decides and applies all slots in which an earlier leader
/// may have proposed an expiry.</item>
/// <item>A follower may have acknowledged a grant or revocation in a slot for which this leader reported its vote. A request is
/// answered only after those slots are applied that may affect its own leases. Waiting for any other would make renewals depend
/// on the followers' disks.</item>
/// <item>A lease is not renewed once its expiry has been proposed.</item>
/// <item>No client can renew while this node is paused, so only <see cref="PauseThresholdMs"/> of a pause counts. A node that is
/// always late thus expires leases late, but does expire them.</item>
/// <item>If the clock stops while the node keeps running, renewals start from too early a time. None of the clock's subsequent
/// jump counts.</item>
/// </list>
/// </summary>
internal sealed class LeaseManager(NodeId self)
{
    /// <summary>The maximum tick interval of a leader with leases, regardless of its heartbeat interval.</summary>
    public const long TickMs = 75;

    /// <summary>A longer gap between inputs means that the node or its machine was paused.</summary>
    private const long PauseThresholdMs = 2 * TickMs;

    /// <summary>
    /// The approximate limit of ephemeral files deleted in one batch, which delays other writes by a few milliseconds.
    /// </summary>
    public const int FilesPerBatch = 1_000;

    /// <summary>
    /// How long a confirmed request waits for a slot before its sender must retry. A forwarding node that gets no reply for two
    /// seconds suspects the leader, and delays its other requests too.
    /// </summary>
    private const long MaxBlockedMs = 1_000;

    private readonly ProposedLeaseWrites _proposed = new();
    private readonly List<(long Token, LeaseRequest Request, Slot Awaited, long DeadlineMs)> _blocked = [];
    private readonly PriorityQueue<LeaseId, long> _queue = new();
    private readonly SortedSet<NodeId> _confirmed = [];
    private List<(long Token, LeaseRequest Request)> _waiting = [];
    private List<(long Token, LeaseRequest Request)> _confirming = [];
    private Slot? _recovered;       // null while this node does not lead
    private Slot _reported;         // the last slot that was reported before the current round began
    private bool _isReady;
    private long _seenMs;
    private long _pausedMs;
    private bool _isClockStopped;

    /// <summary>Gets the current or most recent confirmation round, which every heartbeat carries.</summary>
    public long Round { get; private set; }

    /// <summary>
    /// Starts a leadership term. Earlier leaders may have proposed in the slots up to <paramref name="recovered"/>.
    /// </summary>
    public void Begin(Slot recovered, long nowMs) => (_recovered, _isReady, _seenMs) = (recovered, false, nowMs);

    /// <summary>Fails the pending requests and clears the deadlines, because this node lost leadership.</summary>
    public void StepDown(Effects effects)
    {
        foreach (var (token, _) in _confirming.Concat(_waiting))
        {
            effects.Leases.Add(new(token, null));
        }

        _blocked.ForEach(blocked => effects.Leases.Add(new(blocked.Token, null)));
        _blocked.Clear();
        _proposed.Clear();
        _confirming.Clear();
        _waiting.Clear();
        _queue.Clear();
        (_recovered, _isReady) = (null, false);
    }

    /// <summary>Submits a request. A query of the TTL is answered immediately if the leader's state is current.</summary>
    public void Add(long token, LeaseRequest request, LeaseTable leases, Slot reported, long nowMs, Effects effects)
    {
        if (_recovered is null)
        {
            effects.Leases.Add(new(token, null));
        }
        else if (request.Prolong || !_isReady || _proposed.FindLast(request.Leases, reported) != Slot.Zero)
        {
            _waiting.Add((token, request));
        }
        else
        {
            Reply(token, request, leases, nowMs, effects);
        }
    }

    /// <summary>Records the commands that this leader has proposed in a slot.</summary>
    public void OnProposed(Slot slot, Command[] commands) => _proposed.Add(slot, commands);

    /// <summary>
    /// Starts the TTL of the leases granted in newly applied slots, or of all leases when recovery completes.
    /// </summary>
    public void OnApplied(Slot applied, LeaseTable leases, long nowMs)
    {
        _proposed.OnApplied(applied);
        if (!_isReady && applied >= _recovered)
        {
            _isReady = true;
            foreach (var id in leases.All)
            {
                Start(id, leases, nowMs);
            }
        }
        else if (_isReady)
        {
            leases.Granted.ForEach(id => Start(id, leases, nowMs));
        }

        leases.Granted.Clear();
    }

    /// <summary>Starts a round if requests are waiting and none is in progress.</summary>
    /// <param name="reported">The last slot for which this leader has reported its vote.</param>
    /// <returns>Whether a heartbeat must be sent now.</returns>
    public bool TryStart(Slot reported)
    {
        if (!_isReady || _waiting.Count == 0 || _confirming.Count > 0)
        {
            return false;
        }

        (_confirming, _waiting) = (_waiting, _confirming);
        _confirmed.Clear();
        _confirmed.Add(self);
        _reported = reported;
        Round++;
        return true;
    }

    /// <summary>Records a node's confirmation, in reply to a round, that it still follows this leader.</summary>
    public void OnConfirmed(NodeId from, long round)
    {
        if (round == Round)
        {
            _confirmed.Add(from);
        }
    }

    /// <summary>Completes the round once a majority has replied, and answers the requests that wait for no slot.</summary>
    public void Complete(IReadOnlyList<VotingConfiguration> configurations, LeaseTable leases, long nowMs, Effects effects)
    {
        ReleaseBlocked(leases, nowMs, effects);
        if (_confirming.Count == 0)
        {
            return;
        }

        if (!configurations.All(configuration => configuration.IsQuorum(_confirmed.Contains)))
        {
            return;
        }

        foreach (var (token, request) in _confirming)
        {
            var awaited = _proposed.FindLast(request.Leases, _reported);
            if (awaited == Slot.Zero)
            {
                Reply(token, request, leases, nowMs, effects);
            }
            else
            {
                _blocked.Add((token, request, awaited, nowMs + MaxBlockedMs));
            }
        }

        _confirming.Clear();
    }

    /// <summary>Advances time.</summary>
    /// <returns>The commands that delete expired leases, limited to one batch.</returns>
    public IReadOnlyList<Command> Tick(LeaseTable leases, bool mayExpire, long nowMs)
    {
        _isClockStopped |= nowMs == _seenMs;
        LeaseTime(nowMs);
        var expirations = new List<Command>();
        var files = 0;
        while (mayExpire && files < FilesPerBatch && _queue.TryPeek(out var id, out var dueMs) && dueMs <= LeaseTime(nowMs))
        {
            _queue.Dequeue();
            if (leases.Find(id) is not { IsExpiring: false } lease)
            {
                continue;
            }

            if (lease.ExpiresMs > dueMs)
            {
                // The lease was renewed after it was queued.
                _queue.Enqueue(id, lease.ExpiresMs);
                continue;
            }

            lease.IsExpiring = true;
            files += lease.Files.Count + 1;
            expirations.Add(new(null, DoozerTransaction.OfOne(new(WriteKind.Delete, id.Path), lease.Revision, CompareKind.At)));
        }

        return expirations;
    }

    /// <summary>
    /// Returns the time with pauses excluded. Every input uses it, because the first one after a pause may not be a tick.
    /// </summary>
    private long LeaseTime(long nowMs)
    {
        var passedMs = nowMs - _seenMs;
        if (passedMs > PauseThresholdMs)
        {
            _pausedMs += _isClockStopped ? passedMs : passedMs - PauseThresholdMs;
        }

        _isClockStopped &= passedMs == 0;
        _seenMs = nowMs;
        return nowMs - _pausedMs;
    }

    private void ReleaseBlocked(LeaseTable leases, long nowMs, Effects effects)
    {
        var kept = 0;
        for (var i = 0; i < _blocked.Count; i++)
        {
            var blocked = _blocked[i];
            if (blocked.Awaited <= _proposed.Applied)
            {
                Reply(blocked.Token, blocked.Request, leases, nowMs, effects);
            }
            else if (nowMs >= blocked.DeadlineMs)
            {
                effects.Leases.Add(new(blocked.Token, null));
            }
            else
            {
                _blocked[kept++] = blocked;
            }
        }

        _blocked.RemoveRange(kept, _blocked.Count - kept);
    }

    private void Start(LeaseId id, LeaseTable leases, long nowMs)
    {
        if (leases.Find(id) is { } lease)
        {
            (lease.ExpiresMs, lease.IsExpiring) = (LeaseTime(nowMs) + lease.TtlMs, false);
            _queue.Enqueue(id, lease.ExpiresMs);
        }
    }

    private void Reply(long token, LeaseRequest request, LeaseTable leases, long nowMs, Effects effects)
    {
        var clock = LeaseTime(nowMs);
        var remaining = new int[request.Leases.Length];
        for (var i = 0; i < remaining.Length; i++)
        {
            var lease = leases.Find(request.Leases[i]);
            if (lease is not { IsExpiring: false })
            {
                remaining[i] = -1;
                continue;
            }

            if (request.Prolong)
            {
                lease.ExpiresMs = clock + lease.TtlMs;
            }

            remaining[i] = (int)Math.Max(lease.ExpiresMs - clock, 0);
        }

        effects.Leases.Add(new(token, remaining));
    }
}
