using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Fetches the decided slots that this node lacks, one request at a time. It asks the leader or, if none is known, the voters
/// in turn. That is also how a node that gets no heartbeats discovers that it is behind.
/// </summary>
internal sealed class CatchUp(ConsensusTimes times)
{
    private bool _snapshotUnderWay;
    private long _askedMs = long.MinValue / 2;
    private bool _outstanding;
    private int _turn;

    public void Tick(Learner learner, NodeId leader, VotingConfiguration voters, NodeId self, long nowMs, List<Outgoing> outbox)
    {
        var patience = _outstanding || leader.IsNone || learner.KnownTo <= learner.Applied ? times.RetryMs : 0;
        if (_snapshotUnderWay || nowMs - _askedMs < patience || (learner.KnownTo <= learner.Applied && !leader.IsNone))
        {
            return;
        }

        // A missing reply may mean that the leader failed or is partitioned, so the next voter is asked. The leader stays in
        // the rotation, because the voters that this node knows may be gone permanently.
        var target = leader;
        if (leader.IsNone || _outstanding)
        {
            var turn = _turn++ % (voters.Voters.Count + 1);
            target = turn < voters.Voters.Count ? voters.Voters[turn] : leader;
        }

        if (target != self && !target.IsNone)
        {
            Ask(learner, target, nowMs, outbox);
        }
    }

    /// <summary>Immediately fetches from a node that is known to be ahead.</summary>
    public void Continue(Learner learner, NodeId from, long nowMs, List<Outgoing> outbox)
    {
        if (learner.KnownTo > learner.Applied && !_snapshotUnderWay)
        {
            Ask(learner, from, nowMs, outbox);
        }
    }

    public void Answered() => _outstanding = false;

    /// <summary>Starts a snapshot transfer. Returns false if one is already in progress.</summary>
    public bool WantSnapshot()
    {
        var want = !_snapshotUnderWay;
        _snapshotUnderWay = true;
        return want;
    }

    public void SnapshotDone()
    {
        _snapshotUnderWay = false;
        _outstanding = false;
    }

    private void Ask(Learner learner, NodeId target, long nowMs, List<Outgoing> outbox)
    {
        _askedMs = nowMs;
        _outstanding = true;
        outbox.Add(new(target, new Fetch(learner.Applied.Next)));
    }
}
