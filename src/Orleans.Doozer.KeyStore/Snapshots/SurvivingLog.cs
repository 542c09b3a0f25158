using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>One survivor's log of a store, any of whose slots may be unreadable.</summary>
/// <param name="DecidedTo">The last slot that the log marks as decided.</param>
/// <param name="Find">Reads a slot's entry, or returns null if it is missing or unreadable.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SurvivingLog(Slot DecidedTo, Func<Slot, AcceptedEntry?> Find)
{
    /// <summary>Gets the survivor's ID.</summary>
    public NodeId Node { get; init; }

    /// <summary>Gets the slot of the survivor's snapshot, even of an unreadable one. Earlier entries may be mere votes.</summary>
    public Slot SnapshotAt { get; init; }

    /// <summary>Gets whether the snapshot may be later than <see cref="SnapshotAt"/>, because its head is unreadable.</summary>
    public bool IsSnapshotUnknown { get; init; }

    /// <summary>Gets a test of whether the log shows that the survivor applied an entry that its snapshot may cover.</summary>
    public Func<AcceptedEntry, bool> WasApplied { get; init; } = _ => false;

    /// <summary>Gets the summary that the survivor kept beside its journal, which outlasts the loss of the marks.</summary>
    public StoreBound Bound { get; init; } = new();

    /// <summary>Gets the last slot that the survivor shows to be decided.</summary>
    public Slot LastDecided => Slot.Max(Slot.Max(DecidedTo, SnapshotAt), Bound.DecidedTo);

    /// <summary>Determines whether a slot's entry is certainly a decision. A copied snapshot can cover losing votes.</summary>
    public bool IsDecision(Slot slot) => !IsSnapshotUnknown && slot > SnapshotAt && slot <= DecidedTo;

    /// <summary>Determines whether the summary shows that the survivor voted in the same slot with a higher ballot.</summary>
    public bool HadHigherVote(AcceptedEntry vote) =>
        Bound.Votes.Any(run => run.From <= vote.Slot && vote.Slot <= run.To && run.Ballot > vote.Ballot);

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
