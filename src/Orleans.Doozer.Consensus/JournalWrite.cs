using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// A record that must be durable before any message that depends on it is sent. Writes keep their order. A journal that cannot
/// complete a write must stop the node, never skip the write.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record JournalWrite;

/// <summary>The acceptor promised a ballot.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PromiseWrite(Ballot Promised) : JournalWrite;

/// <summary>The acceptor accepted (or learned as decided) a batch in a slot; replaces what the slot held.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AcceptWrite(AcceptedEntry Entry) : JournalWrite;

/// <summary>
/// Every slot up to <paramref name="DecidedTo"/> holds its decided batch. This write needs no sync of its own: after a crash, a
/// lower mark only means that the tail of the log is learned again.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DecidedWrite(Slot DecidedTo) : JournalWrite;

/// <summary>
/// The slots up to <paramref name="TruncatedTo"/> are covered by the base snapshot and are removed from the log.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TruncateWrite(Slot TruncatedTo) : JournalWrite
{
    /// <summary>
    /// Gets whether the journal then overwrites all removed entries and replaced snapshots. A restart cancels that work.
    /// </summary>
    public bool Erases { get; init; }
}

/// <summary>What an acceptor holds in a slot.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Ballot">The ballot it was accepted under.</param>
/// <param name="Batch">The encoded commands, or empty for a batch without commands. The bytes must not be modified.</param>
[GenerateSerializer, Immutable, Alias("doozer.AcceptedEntry")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AcceptedEntry([property: Id(0)] Slot Slot, [property: Id(1)] Ballot Ballot, [property: Id(2)] byte[] Batch);

/// <summary>The journal's state of one store: the acceptor's durable state and how much of it is known to be decided.</summary>
/// <param name="Promised">No ballot below it may be accepted.</param>
/// <param name="TruncatedTo">The slots up to here are gone from the log; the base snapshot covers them.</param>
/// <param name="DecidedTo">The entries up to here are decided.</param>
/// <param name="Entries">The log above <paramref name="TruncatedTo"/>, in order of slots. It may be larger than the
/// memory, so a journal reads it lazily. A hole is damage only between the base snapshot and the decided mark.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PersistedState(Ballot Promised, Slot TruncatedTo, Slot DecidedTo, IEnumerable<AcceptedEntry> Entries)
{
    /// <summary>A store that was never written.</summary>
    public static PersistedState Empty { get; } = new(Ballot.Zero, Slot.Zero, Slot.Zero, []);

    /// <summary>Gets the slot of the base snapshot if that is damaged, or null.</summary>
    public Slot? DamagedSnapshot { get; init; }
}
