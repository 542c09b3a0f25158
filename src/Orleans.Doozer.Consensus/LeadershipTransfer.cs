using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// The leader's side of a directed leadership transfer. The leader stops starting batches, waits until those in flight are
/// decided, and offers leadership to the successor in its heartbeats (<see cref="Heartbeat.OffersLeadership"/>). The successor
/// then runs an ordinary election, so safety does not depend on the transfer. The leader keeps its ballot throughout, and resumes
/// if the successor has not taken over within the maximum election timeout.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LeadershipTransfer(ConsensusTimes times)
{
    private const int MaxBackoffTimeouts = 64;
    private long _deadlineMs;
    private long _retryMs = long.MinValue;
    private int _backoffTimeouts;

    /// <summary>Gets the voter that is to take over, or none if no transfer is in progress.</summary>
    public NodeId Successor { get; private set; }

    /// <summary>Gets whether a transfer is in progress.</summary>
    public bool IsActive => !Successor.IsNone;

    /// <summary>Gets whether heartbeats to the successor carry the offer.</summary>
    public bool IsOffered { get; private set; }

    /// <summary>Starts a transfer, unless an earlier one failed recently.</summary>
    public void TryBegin(NodeId successor, long nowMs)
    {
        if (nowMs >= _retryMs)
        {
            (Successor, IsOffered, _deadlineMs) = (successor, false, nowMs + times.ElectionMaxMs);
        }
    }

    /// <summary>Notes that no proposal is in flight. Returns true if the offer is to be sent now.</summary>
    public bool TryOffer()
    {
        if (!IsActive || IsOffered)
        {
            return false;
        }

        IsOffered = true;
        return true;
    }

    /// <summary>Abandons a transfer that timed out. Each attempt delays writes, so retries back off exponentially.</summary>
    public void Tick(long nowMs)
    {
        if (IsActive && nowMs >= _deadlineMs)
        {
            _backoffTimeouts = Math.Clamp(2 * _backoffTimeouts, 4, MaxBackoffTimeouts);
            (Successor, IsOffered, _retryMs) = (NodeId.None, false, nowMs + (_backoffTimeouts * times.ElectionMaxMs));
        }
    }

    /// <summary>Forgets the transfer and the backoff, because this node no longer leads.</summary>
    public void Reset() => (Successor, IsOffered, _retryMs, _backoffTimeouts) = (NodeId.None, false, long.MinValue, 0);
}
