using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Lets a follower decide a slot without the leader's announcement, which saves a forwarded write its second round trip. Among
/// three voters, the leader and one follower are a majority. The slot is decided once both votes of one ballot are durable.
/// </summary>
/// <remarks>Each side names one slot, which covers all earlier unapplied slots that this node holds under that ballot.</remarks>
internal sealed class EarlyDecisions(NodeId self, long alpha)
{
    private (Ballot Ballot, Slot Slot) _cast;
    private (Ballot Ballot, Slot Slot) _own;
    private (Ballot Ballot, Slot Slot) _leaders;

    /// <summary>
    /// Determines whether a vote that was just cast covers the earlier slots. A vote that arrives later would not share its sync.
    /// </summary>
    public bool CoversEarlierSlots(Accepted vote, AcceptedLog log, Slot applied)
    {
        if (vote.Slot - applied > alpha)
        {
            return false;
        }

        for (var slot = applied.Next; slot < vote.Slot; slot = slot.Next)
        {
            if (log[slot]?.Ballot != vote.Ballot)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Records a vote that <see cref="OnOwnVote"/> will receive after its sync.</summary>
    public void OnVoteCast(Accepted vote) => _cast = Newer(_cast, (vote.Ballot, vote.Slot));

    /// <summary>Returns the last slot of a ballot for which only this node's sync is missing. It decides nothing.</summary>
    public Slot DecidesTo(Ballot ballot) =>
        _cast.Ballot == ballot && _leaders.Ballot == ballot ? Slot.Min(_cast.Slot, _leaders.Slot) : Slot.Zero;

    /// <summary>Records that a vote of this node, which <see cref="CoversEarlierSlots"/>, is durable.</summary>
    public void OnOwnVote(Accepted vote) => _own = Newer(_own, (vote.Ballot, vote.Slot));

    /// <summary>Records that a leader's votes for all its proposals up to a slot are durable.</summary>
    public void OnLeaderVote(Ballot ballot, Slot slot) => _leaders = Newer(_leaders, (ballot, slot));

    /// <summary>Determines whether the entry of the next slot, which has the given voters, is decided.</summary>
    public bool IsDecided(AcceptedEntry entry, VotingConfiguration voters) =>
        Covers(_own, entry) && Covers(_leaders, entry) && voters.IsQuorum(self, entry.Ballot.Node);

    private static bool Covers((Ballot Ballot, Slot Slot) votes, AcceptedEntry entry) =>
        votes.Ballot == entry.Ballot && entry.Slot <= votes.Slot;

    private static (Ballot, Slot) Newer((Ballot Ballot, Slot Slot) known, (Ballot Ballot, Slot Slot) other) =>
        other.Ballot > known.Ballot || (other.Ballot == known.Ballot && other.Slot > known.Slot) ? other : known;
}
