using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Fetches the decided slots that this node lacks, one request at a time. It asks the leader or, if none is known, the voters
/// in turn. That is also how a node that gets no heartbeats discovers that it is behind.
/// </summary>
internal sealed class CatchUp(ConsensusTimes times)
{
    private bool _isFetchingSnapshot;
    private long _sentMs = long.MinValue / 2;
    private bool _outstanding;
    private int _turn;

    public void Tick(Learner learner, NodeId leader, VotingConfiguration voters, NodeId self, long nowMs, List<Outgoing> outbox)
    {
        var delayMs = _outstanding || leader.IsNone || learner.KnownTo <= learner.Applied ? times.RetryMs : 0;
        if (_isFetchingSnapshot || nowMs - _sentMs < delayMs || (learner.KnownTo <= learner.Applied && !leader.IsNone))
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
            SendFetch(learner, target, nowMs, outbox);
        }
    }

    /// <summary>Immediately fetches from a node that is known to be ahead.</summary>
    public void Continue(Learner learner, NodeId from, long nowMs, List<Outgoing> outbox)
    {
        if (learner.KnownTo > learner.Applied && !_isFetchingSnapshot)
        {
            SendFetch(learner, from, nowMs, outbox);
        }
    }

    public void OnReply() => _outstanding = false;

    /// <summary>Starts a snapshot transfer. Returns false if one is already in progress.</summary>
    public bool TryBeginSnapshot()
    {
        var want = !_isFetchingSnapshot;
        _isFetchingSnapshot = true;
        return want;
    }

    public void SnapshotDone()
    {
        _isFetchingSnapshot = false;
        _outstanding = false;
    }

    private void SendFetch(Learner learner, NodeId target, long nowMs, List<Outgoing> outbox)
    {
        _sentMs = nowMs;
        _outstanding = true;
        outbox.Add(new(target, new Fetch(learner.Applied.Next)));
    }
}
