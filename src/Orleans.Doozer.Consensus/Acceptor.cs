using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// The safety kernel: one node's vote in a store's Paxos instances (Paxos Made Simple, sections 2.2 and 3). Every reply depends
/// on all writes emitted so far. The host must not send a reply before they are durable, even if that reply added no write.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Acceptor
{
    private const int PageBytes = 1 << 20;
    private readonly AcceptedLog _log = new();
    private long _voted;

    /// <summary>Restores the acceptor from the journal's state.</summary>
    public Acceptor(PersistedState state)
    {
        Promised = state.Promised;
        _log.Truncate(state.TruncatedTo);
        foreach (var entry in state.Entries)
        {
            Restore(entry);
        }
    }

    /// <summary>Gets the promised ballot. Lower ballots are rejected. It never decreases, even across restarts.</summary>
    public Ballot Promised { get; private set; }

    /// <summary>What was accepted, per slot.</summary>
    public AcceptedLog Log => _log;

    /// <summary>Adds the next entry of the journal's log. All entries must be restored before the first message.</summary>
    public void Restore(AcceptedEntry entry)
    {
        if (entry.Slot > _log.ReleasedTo)
        {
            _log.Put(entry);
            _voted = _log.Highest.Value;
        }
    }

    /// <summary>Handles phase 1: promises the ballot and reports the accepted entries.</summary>
    public Message Receive(Prepare prepare, List<JournalWrite> writes)
    {
        // Replying below the promise would let an older proposer choose without seeing what a newer one may have decided.
        if (prepare.Ballot < Promised)
        {
            return new Rejected(prepare.Ballot, Promised);
        }

        // The same ballot again (a retry, or the next page) changes nothing and writes nothing.
        Promise(prepare.Ballot, writes);
        var (entries, more) = _log.Page(prepare.From, new Slot(long.MaxValue), PageBytes);
        return new Promise(prepare.Ballot, prepare.From, entries, _log.ReleasedTo, more);
    }

    /// <summary>Phase 2: accepts the batch.</summary>
    public Message Receive(Accept accept, List<JournalWrite> writes)
    {
        var entry = accept.Entry;

        // Keeps the phase 1 promise: a higher ballot's proposer relies on the reported entries being complete.
        if (entry.Ballot < Promised)
        {
            return new Rejected(entry.Ballot, Promised);
        }

        // The slot is decided and its batch is no longer in memory for comparison, so a new vote could contradict it.
        if (entry.Slot <= _log.ReleasedTo)
        {
            return new AlreadyDecided(entry.Ballot, _log.ReleasedTo);
        }

        var held = _log[entry.Slot];
        if (held is not null && held.Ballot == entry.Ballot)
        {
            // A ballot has only one batch per slot, or the slot could get two majorities. A second batch gets no vote, and the
            // vote for the first one stands.
            return held.Batch.AsSpan().SequenceEqual(entry.Batch)
                ? new Accepted(entry.Ballot, entry.Slot)
                : new InvalidMessage($"ballot {entry.Ballot} proposed two batches in slot {entry.Slot}");
        }

        // Accepting implies promising (an Accept may overtake its Prepare). Otherwise a lower ballot could be accepted later.
        Promise(entry.Ballot, writes);
        Invariant.Require(held is null || held.Ballot < entry.Ballot, "an accepted ballot must never decrease");
        _log.Put(entry);
        writes.Add(new AcceptWrite(entry));
        return new Accepted(entry.Ballot, entry.Slot);
    }

    /// <summary>
    /// Gets the highest slot for which this node may have sent a vote. Too high a value is safe but delays reads. Entries
    /// accepted while the disk is full must not count: they may never be decided, so a read would wait forever.
    /// </summary>
    public Slot HighestVoted => Slot.Max(new(Volatile.Read(ref _voted)), _log.ReleasedTo);

    /// <summary>
    /// Records a vote. The thread that sees the vote become durable must call this before sending it; otherwise a read could
    /// miss a write that the vote helped to decide.
    /// </summary>
    public void RecordVote(Slot slot)
    {
        // Two threads may call this concurrently, and the lower slot must not overwrite the higher one.
        for (var known = Volatile.Read(ref _voted); known < slot.Value; known = Volatile.Read(ref _voted))
        {
            Interlocked.CompareExchange(ref _voted, slot.Value, known);
        }
    }

    /// <summary>Reports the highest voted slot to a reader.</summary>
    public HighestAccepted Receive(HighestAcceptedQuery query) => new(query.Round, HighestVoted);

    /// <summary>
    /// Stores a decided batch, so that the log holds the decided batch of every applied slot. The promise need not be checked:
    /// later ballots can propose only the decided batch, so another copy of it causes no conflict.
    /// </summary>
    public void Learn(AcceptedEntry decided, List<JournalWrite> writes)
    {
        var held = _log[decided.Slot];

        // Under the same or a higher ballot the slot already holds this very batch (P2 of Paxos Made Simple).
        if (decided.Slot > _log.ReleasedTo && (held is null || held.Ballot < decided.Ballot))
        {
            // The promise stays at or above every kept ballot; raising it is always allowed.
            Promise(decided.Ballot, writes);
            _log.Put(decided);
            writes.Add(new AcceptWrite(decided));
        }
    }

    /// <summary>
    /// Releases the oldest entries from memory until the rest fit in <paramref name="keepBytes"/>. Entries above
    /// <paramref name="applied"/> stay, because promises must report undecided entries. Requests for a released slot are
    /// answered like those for a truncated one.
    /// </summary>
    public void Release(Slot applied, long keepBytes) => _log.Release(applied, keepBytes);

    /// <summary>Removes the slots covered by the base snapshot, which must already be durable.</summary>
    public void Truncate(Slot to, List<JournalWrite> writes)
    {
        if (to > _log.TruncatedTo)
        {
            _log.Truncate(to);
            writes.Add(new TruncateWrite(to));
        }
    }

    private void Promise(Ballot ballot, List<JournalWrite> writes)
    {
        if (ballot > Promised)
        {
            Promised = ballot;
            writes.Add(new PromiseWrite(ballot));
        }
    }
}
