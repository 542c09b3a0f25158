using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// Doubles the timeouts of a ballot for each preceding ballot that decided nothing. Promises and proposals carry the undecided
/// batches, and heartbeats wait behind them. With constant timeouts, every ballot would fail on a slow link.
/// </summary>
/// <param name="maxFactor">The bound of <see cref="Factor"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BallotBackoff(long maxFactor)
{
    // A new leader's first heartbeat precedes the batches that it recovered, so one alone does not show that there are none.
    private const int IdleHeartbeats = 3;
    private Ballot _ballot = Ballot.Zero;
    private bool _hasSucceeded = true;
    private int _idleHeartbeats;

    /// <summary>Gets the multiplier of the current ballot's timeouts.</summary>
    public long Factor { get; private set; } = 1;

    /// <summary>Records that this node promised a ballot, its own or another node's.</summary>
    public void OnPromised(Ballot ballot)
    {
        if (ballot == _ballot)
        {
            return;
        }

        if (!_hasSucceeded)
        {
            Factor = Math.Max(1, Math.Min(2 * Factor, maxFactor));
        }

        _ballot = ballot;
        _hasSucceeded = false;
        _idleHeartbeats = 0;
    }

    /// <summary>Records a decision, which restores the configured timeouts.</summary>
    public void OnDecided()
    {
        _hasSucceeded = true;
        Factor = 1;
    }

    /// <summary>Records a heartbeat or its reply. A ballot that has nothing to decide has succeeded too.</summary>
    public void OnHeartbeat(bool hasUndecidedSlots)
    {
        if (_hasSucceeded || hasUndecidedSlots)
        {
            return;
        }

        _idleHeartbeats++;
        if (_idleHeartbeats >= IdleHeartbeats)
        {
            OnDecided();
        }
    }
}
