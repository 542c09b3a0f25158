using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>A store's persisted state apart from its log. Marks never decrease, so a late write cannot undo a promise.</summary>
internal readonly record struct StoreMarks(Ballot Promised, Slot TruncatedTo, Slot DecidedTo)
{
    /// <summary>Returns the marks after a write other than a log entry.</summary>
    public StoreMarks With(JournalWrite write) => write switch
    {
        PromiseWrite promise => this with { Promised = Ballot.Max(Promised, promise.Promised) },
        DecidedWrite decided => this with { DecidedTo = Slot.Max(DecidedTo, decided.DecidedTo) },
        TruncateWrite truncate => this with { TruncatedTo = Slot.Max(TruncatedTo, truncate.TruncatedTo) },
        _ => throw new InvalidOperationException($"The journal does not know {write.GetType().Name}."),
    };
}
