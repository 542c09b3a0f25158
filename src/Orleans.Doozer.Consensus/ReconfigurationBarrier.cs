using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// Keeps a leader from proposing in a new configuration's first slot until a quorum of that configuration durably holds all
/// earlier slots. Otherwise the earlier slots might exist only on voters that were just removed, and shutting those down, which
/// appears safe, would lose the store.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReconfigurationBarrier(ConsensusTimes times)
{
    private readonly SortedSet<NodeId> _caughtUp = [];
    private Slot _from;
    private RetryTimer? _retry;

    /// <summary>Discards the replies received so far, because this node has begun a new leadership term.</summary>
    public void Reset() => (_from, _retry) = (Slot.Zero, null);

    /// <summary>
    /// Determines whether the leader may propose in the slots that the change governs. If one of them is already decided, its
    /// leader passed this barrier.
    /// </summary>
    public bool IsPassed(ConfigurationChange change, Slot applied) =>
        applied >= change.From || (change.From == _from && change.Configuration.IsQuorum(_caughtUp.Contains));

    /// <summary>
    /// Queries the new voters' progress, with retries, once all slots before their first one are applied locally.
    /// </summary>
    public void QueryVoters(ConfigurationChange change, Slot applied, long nowMs, List<Outgoing> outbox)
    {
        if (applied.Next != change.From)
        {
            return;
        }

        if (_from != change.From)
        {
            _from = change.From;
            _caughtUp.Clear();
            _retry = null;
        }

        if (_retry is null || _retry.IsDue(nowMs))
        {
            _retry ??= new RetryTimer(times, nowMs);
            foreach (var voter in change.Configuration.Voters)
            {
                if (!_caughtUp.Contains(voter))
                {
                    outbox.Add(new(voter, new AppliedQuery()));
                }
            }
        }
    }

    /// <summary>Records a voter's progress.</summary>
    public void Receive(NodeId from, AppliedReply reply)
    {
        if (_from > Slot.Zero && reply.Applied.Next >= _from)
        {
            _caughtUp.Add(from);
        }
    }
}
