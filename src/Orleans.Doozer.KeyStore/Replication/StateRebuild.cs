using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Chooses where a replica that started with damaged decided data fetches the slots up to its decided mark. Its own journal is
/// one of the sources, so the entries beyond a hole are read a page at a time, and two nodes can fill each other's holes.
/// </summary>
/// <remarks>The replica does not know the current members, so the host suggests the peers.</remarks>
internal sealed class StateRebuild(NodeId self, ConsensusTimes times, Learner learner, Slot target, bool hasSnapshot)
{
    private long _progressMs = long.MinValue / 2;
    private long _journalReadMs = long.MinValue / 2;
    private bool _isReadingJournal;

    /// <summary>Gets the journal's decided mark.</summary>
    public Slot Target => target;

    /// <summary>Gets or sets whether a peer's snapshot is being copied.</summary>
    public bool IsCopying { get; set; }

    /// <summary>Creates the reply to a fetch, without its entries. Only an intact snapshot is offered.</summary>
    public Fetched Answer(bool isSnapshotNeeded) => new([], target, isSnapshotNeeded && hasSnapshot, NodeId.None, Ballot.Zero);

    /// <summary>Tries the node's own journal, which has the next slot unless that is in a hole.</summary>
    public void Tick(long nowMs, List<Outgoing> outbox)
    {
        if (nowMs - _journalReadMs >= times.RetryMs)
        {
            Send(self, nowMs, outbox);
        }
    }

    /// <summary>Fetches from a peer, unless another source is delivering pages.</summary>
    public void Suggest(NodeId peer, long nowMs, List<Outgoing> outbox)
    {
        if (nowMs - _progressMs >= times.RetryMs)
        {
            Send(peer, nowMs, outbox);
        }
    }

    /// <summary>Records a reply, and requests the next page from a source that had the missing slot.</summary>
    public void OnFetched(NodeId from, bool hasProgressed, long nowMs, List<Outgoing> outbox)
    {
        if (from == self)
        {
            _isReadingJournal = false;
        }

        if (hasProgressed)
        {
            _progressMs = nowMs;
            Send(from, nowMs, outbox);
        }
    }

    private void Send(NodeId source, long nowMs, List<Outgoing> outbox)
    {
        if (learner.Applied >= target || IsCopying || (source == self && _isReadingJournal))
        {
            return;
        }

        if (source == self)
        {
            _isReadingJournal = true;
            _journalReadMs = nowMs;
        }

        outbox.Add(new(source, new Fetch(learner.Applied.Next)));
    }
}
