using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Fetches the decided slots that this node lacks, one page at a time. It asks the leader or, if none is known, the voters in
/// turn. That is also how a node that gets no heartbeats discovers that it is behind.
/// </summary>
/// <remarks>
/// Only the first reply to the current request triggers the next one, so a retry never starts a second chain of requests. Retries
/// back off from the measured round trip, because on a slow link each of them costs a page.
/// </remarks>
internal sealed class CatchUp(NodeId self, ConsensusTimes times, Learner learner, FlowControl flow, DiskHealth disk)
{
    private const int MaxDoublings = 3;

    // A round trip may include an outage, which shows nothing about the link's speed.
    private const long MaxRetryMs = 10_000;

    // After this long without a page from the source of its snapshot, the node accepts that it must copy another.
    private const long SourceTimeoutMs = 10_000;
    private (NodeId Target, Slot From)? _outstanding;
    private long _sentMs = long.MinValue / 2;
    private int _retries;
    private int _turn;
    private NodeId _suggested;

    // The node whose snapshot this node copied. Only that node retains the log that follows it.
    private NodeId _source;
    private long _sourceMs;

    /// <summary>Gets whether a snapshot is being copied.</summary>
    public bool IsCopying { get; private set; }

    /// <summary>Gets whether the source truncated its log before this node had fetched what follows the last snapshot.</summary>
    public bool WasOvertaken { get; private set; }

    private bool IsBehind => learner.KnownTo > learner.Applied;

    private bool MayFetch => !IsCopying && disk.MayFetch;

    public void Tick(NodeId leader, VotingConfiguration voters, long nowMs, List<Outgoing> outbox)
    {
        if (!IsBehind && !leader.IsNone && !IsCopying)
        {
            (_outstanding, _retries, _source, WasOvertaken) = (null, 0, NodeId.None, false);
            return;
        }

        if (!MayFetch || nowMs - _sentMs < DelayMs(leader))
        {
            return;
        }

        var target = ChooseTarget(HasSource(nowMs) ? _source : leader, voters);
        if (target == self || target.IsNone)
        {
            return;
        }

        if (_outstanding is not null && IsBehind)
        {
            _retries = Math.Min(_retries + 1, MaxDoublings);
        }

        Send(target, nowMs, outbox);
    }

    /// <summary>Fetches from a node that may be ahead: immediately, or as the next retry if a page may be in transit.</summary>
    public void Suggest(NodeId node, long nowMs, List<Outgoing> outbox)
    {
        if (_outstanding is not null && IsBehind)
        {
            _suggested = node;
        }
        else if (MayFetch)
        {
            Send(node, nowMs, outbox);
        }
    }

    /// <summary>Requests the next page if a reply, whose entries are applied, answers the current request.</summary>
    public void OnFetched(NodeId from, Fetched fetched, long nowMs, List<Outgoing> outbox)
    {
        var first = fetched.Entries.FirstOrDefault()?.Slot;
        if (first is not null && from == _source)
        {
            _sourceMs = nowMs;
        }

        // The source may itself be behind. Once this node has all of its log, only other nodes can help.
        if (first is null && from == _source && !IsCopying && fetched.DecidedTo <= learner.Applied)
        {
            _source = NodeId.None;
        }

        if (first is null || first != _outstanding?.From)
        {
            // Flow control allows one fetch for each peer, so no further reply will come from this one.
            _outstanding = _outstanding?.Target == from ? null : _outstanding;
            return;
        }

        (_outstanding, _retries, _suggested, WasOvertaken) = (null, 0, NodeId.None, false);
        if (IsBehind && MayFetch)
        {
            Send(from, nowMs, outbox);
        }
    }

    /// <summary>Starts a copy. Returns false if one is running, or if the source of the last one still serves the log.</summary>
    public bool TryBeginSnapshot(NodeId from, long nowMs)
    {
        if (IsCopying || (from != _source && HasSource(nowMs)))
        {
            return false;
        }

        WasOvertaken |= from == _source;
        (IsCopying, _source) = (true, from);
        return true;
    }

    /// <summary>Records the end of a copy.</summary>
    public void OnSnapshotDone(bool isInstalled, long nowMs)
    {
        (IsCopying, _outstanding, _retries, _sourceMs) = (false, null, 0, nowMs);
        if (!isInstalled)
        {
            _source = NodeId.None;
        }
    }

    private bool HasSource(long nowMs) => !_source.IsNone && nowMs - _sourceMs < SourceTimeoutMs;

    private long DelayMs(NodeId leader)
    {
        if (!IsBehind)
        {
            return times.RetryMs;
        }

        if (_outstanding is null)
        {
            return leader.IsNone ? times.RetryMs : 0;
        }

        var firstMs = Math.Max(times.RetryMs, Math.Min(2 * flow.FetchRoundTripMs, MaxRetryMs));
        return Math.Max(firstMs, Math.Min(firstMs << _retries, times.RetryMs << MaxDoublings));
    }

    private NodeId ChooseTarget(NodeId preferred, VotingConfiguration voters)
    {
        if (_outstanding is null && !preferred.IsNone)
        {
            return preferred;
        }

        // A missing reply may mean that the node failed or is partitioned, so the next voter is asked. The preferred and the
        // suggested node stay in the rotation, because the voters that this node knows may be gone permanently.
        var turn = _turn++ % (voters.Voters.Count + 2);
        if (turn < voters.Voters.Count)
        {
            return voters.Voters[turn];
        }

        return turn == voters.Voters.Count ? preferred : _suggested;
    }

    private void Send(NodeId target, long nowMs, List<Outgoing> outbox)
    {
        _sentMs = nowMs;
        _outstanding = (target, learner.Applied.Next);
        outbox.Add(new(target, new Fetch(learner.Applied.Next)));
    }
}
