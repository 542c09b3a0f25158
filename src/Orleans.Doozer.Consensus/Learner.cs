using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// Tracks which batches are decided and delivers them in slot order. It learns from the leader's own vote count, from fetched
/// entries, and from the leader's announcements combined with the local acceptor's log.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Learner(Slot applied)
{
    private readonly SortedDictionary<Slot, AcceptedEntry> _decided = [];
    private Ballot _announcedBallot = Ballot.Zero;

    /// <summary>Gets the last slot that was delivered and applied.</summary>
    public Slot Applied { get; private set; } = applied;

    /// <summary>Gets the last decided slot according to the leader of the newest announced ballot.</summary>
    public Slot DecidedTo { get; private set; } = applied;

    /// <summary>Gets the last slot known to be decided on any node, under any ballot. It is the catch-up target.</summary>
    public Slot KnownTo { get; private set; } = applied;

    /// <summary>Learns a decided entry: a majority accepted it under one ballot, or a replica that applied it sent it.</summary>
    public void Decide(AcceptedEntry entry)
    {
        if (entry.Slot > Applied)
        {
            _decided.TryAdd(entry.Slot, entry);
        }
    }

    /// <summary>Records a leader's announcement that all slots up to <paramref name="decidedTo"/> are decided.</summary>
    public void Announce(Ballot ballot, Slot decidedTo)
    {
        // Only the newest leader's announcement counts, and only for its own ballot. Other ballots' decisions are fetched.
        if (ballot > _announcedBallot)
        {
            _announcedBallot = ballot;
            DecidedTo = Slot.Max(Applied, decidedTo);
        }
        else if (ballot == _announcedBallot)
        {
            DecidedTo = Slot.Max(DecidedTo, decidedTo);
        }
        else
        {
            ObserveDecided(decidedTo);
            return;
        }

        // No node is ahead of the leader. A false claim would otherwise keep this node fetching slots that do not exist.
        KnownTo = DecidedTo;
    }

    /// <summary>
    /// Records that some replica has applied up to <paramref name="slot"/>. The ballots are unknown, so this does not allow any
    /// entry of the local log to be applied.
    /// </summary>
    public void ObserveDecided(Slot slot) => KnownTo = Slot.Max(KnownTo, slot);

    /// <summary>
    /// Returns the next decided entry, or null if it is not available yet. <paramref name="log"/> is the local acceptor's log.
    /// </summary>
    public AcceptedEntry? Next(AcceptedLog log)
    {
        var slot = Applied.Next;
        if (_decided.TryGetValue(slot, out var entry))
        {
            return entry;
        }

        // The local acceptor may hold a losing batch for a decided slot. Only a batch of the announcing leader's ballot is
        // certain to be the decided one: that leader proposed one batch in the slot, and it knows that the slot is decided.
        return slot <= DecidedTo && log[slot] is { } held && held.Ballot == _announcedBallot ? held : null;
    }

    /// <summary>Records that the slot after <see cref="Applied"/> was applied.</summary>
    public void MarkApplied(Slot slot)
    {
        Invariant.Require(slot == Applied.Next, "slots must be applied in order and without gaps");
        Applied = slot;
        DecidedTo = Slot.Max(DecidedTo, slot);
        ObserveDecided(slot);
        _decided.Remove(slot);
    }

    /// <summary>Advances to <paramref name="slot"/>, which an installed snapshot covers.</summary>
    public void Install(Slot slot)
    {
        Invariant.Require(slot > Applied, "a snapshot must advance the state");
        Applied = slot;
        DecidedTo = Slot.Max(DecidedTo, slot);
        ObserveDecided(slot);
        foreach (var covered in _decided.Keys.TakeWhile(key => key <= slot).ToList())
        {
            _decided.Remove(covered);
        }
    }
}
