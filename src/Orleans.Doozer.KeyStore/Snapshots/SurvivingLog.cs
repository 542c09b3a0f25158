using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>One survivor's log of a store, any of whose slots may be unreadable.</summary>
/// <param name="DecidedTo">The last slot up to which the log's entries are decisions.</param>
/// <param name="Find">Reads a slot's entry, or returns null if it is missing or unreadable.</param>
public sealed record SurvivingLog(Slot DecidedTo, Func<Slot, AcceptedEntry?> Find)
{
    /// <summary>Gets the slot of the survivor's snapshot, even of an unreadable one. Earlier entries may be mere votes.</summary>
    public Slot SnapshotAt { get; init; }

    /// <summary>Gets the summary that the survivor kept beside its journal, which outlasts the loss of the marks.</summary>
    public StoreBound Bound { get; init; } = new();

    /// <summary>Gets the last slot that the survivor shows to be decided.</summary>
    public Slot LastDecided => Slot.Max(Slot.Max(DecidedTo, SnapshotAt), Bound.DecidedTo);

    /// <summary>Determines whether the survivor knew a decision that may have superseded a vote.</summary>
    public bool MaySupersede(AcceptedEntry vote)
    {
        if (vote.Slot <= DecidedTo || vote.Slot <= SnapshotAt)
        {
            return true;
        }

        // A journal that has lost its end always ends with a vote that the summary shows to be decided. That vote is kept unless
        // the survivor knew a later leader.
        return vote.Slot <= Bound.DecidedTo && vote.Ballot < Bound.Promised;
    }
}
