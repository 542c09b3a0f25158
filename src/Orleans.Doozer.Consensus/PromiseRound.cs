namespace Orleans.Doozer.Consensus;

/// <summary>
/// Phase 1 of one ballot: the voters that were asked, those that promised, and the entries that they had accepted. It stays
/// open while the ballot leads, because voters of later configurations promise later.
/// </summary>
internal sealed class PromiseRound(ConsensusTimes times)
{
    private readonly SortedDictionary<NodeId, Pending> _asked = [];
    private readonly SortedSet<NodeId> _promised = [];
    private readonly SortedDictionary<Slot, AcceptedEntry> _adopted = [];
    private Ballot _ballot;

    /// <summary>Gets the highest slot in which any voter had accepted an entry.</summary>
    public Slot HighestAdopted { get; private set; }

    /// <summary>Determines whether all pages of a node's promise have arrived.</summary>
    public bool HasPromised(NodeId node) => _promised.Contains(node);

    /// <summary>Starts over for a ballot.</summary>
    public void Begin(Ballot ballot)
    {
        _ballot = ballot;
        _asked.Clear();
        _promised.Clear();
        _adopted.Clear();
        HighestAdopted = Slot.Zero;
    }

    /// <summary>
    /// Sends Prepare to a voter that was not asked yet. <paramref name="from"/> is the first slot not yet proposed under this
    /// ballot; earlier slots no longer matter.
    /// </summary>
    public void SendPrepare(NodeId voter, Slot from, long nowMs, List<Outgoing> outbox)
    {
        if (!_promised.Contains(voter) && !_asked.ContainsKey(voter))
        {
            _asked.Add(voter, new Pending(from, new RetryTimer(times, nowMs)));
            outbox.Add(new(voter, new Prepare(_ballot, from)));
        }
    }

    /// <summary>
    /// Processes one page of a promise and requests the next. <paramref name="next"/> is the first slot not yet proposed under
    /// this ballot.
    /// </summary>
    /// <returns>Whether the node's promise is now complete.</returns>
    public bool Receive(NodeId from, Promise promise, Slot next, long nowMs, List<Outgoing> outbox)
    {
        // A late or duplicate page could leave a gap that looks like "nothing accepted".
        if (!_asked.TryGetValue(from, out var pending) || promise.From != pending.From)
        {
            return false;
        }

        foreach (var entry in promise.Entries)
        {
            Adopt(entry, next);
        }

        if (promise.More)
        {
            var page = promise.Entries[^1].Slot.Next;
            _asked[from] = new Pending(page, new RetryTimer(times, nowMs));
            outbox.Add(new(from, new Prepare(_ballot, page)));
            return false;
        }

        _asked.Remove(from);
        _promised.Add(from);
        return true;
    }

    /// <summary>Takes the batch that must be proposed in a slot, or returns null if no voter had accepted one.</summary>
    public byte[]? TakeAdopted(Slot slot) => _adopted.Remove(slot, out var entry) ? entry.Batch : null;

    /// <summary>Resends Prepare to the voters that have not replied.</summary>
    public void Tick(long nowMs, List<Outgoing> outbox)
    {
        foreach (var (voter, pending) in _asked)
        {
            if (pending.Retry.IsDue(nowMs))
            {
                outbox.Add(new(voter, new Prepare(_ballot, pending.From)));
            }
        }
    }

    private void Adopt(AcceptedEntry entry, Slot next)
    {
        // A slot already proposed under this ballot had its quorum of promises then, and a ballot has only one batch per slot.
        if (entry.Slot < next || (_adopted.TryGetValue(entry.Slot, out var held) && held.Ballot >= entry.Ballot))
        {
            return;
        }

        _adopted[entry.Slot] = entry;
        HighestAdopted = Slot.Max(HighestAdopted, entry.Slot);
    }

    private sealed record Pending(Slot From, RetryTimer Retry);
}
