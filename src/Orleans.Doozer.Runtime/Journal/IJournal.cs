using System.ComponentModel;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// A node's durable storage for the votes, logs and base snapshots of all its stores. It has one writer. Writes become durable in
/// the order in which they were appended, and several share one sync. After an error, nothing more is written and every
/// completion fails, so the node stops instead of guessing what the disk holds.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IJournal : IAsyncDisposable
{
    /// <summary>Gets whether the disk has space only for in-flight writes. Further writes and their completions may have to wait;
    /// they resume automatically when space is freed.</summary>
    bool IsFull { get; }

    /// <summary>Gets a recent measurement of the disk space, or null if there is no disk or it cannot be queried.</summary>
    JournalSpace? Space => null;

    /// <summary>Gets the size of the data that waits for the disk, as a percentage of its limit. <see cref="Append"/> works
    /// beyond 100, so callers must apply backpressure until the backlog has been written.</summary>
    long BacklogPercent => 0;

    /// <summary>Gets for how long the current commit has been running, or zero if there is none.</summary>
    TimeSpan CommitTime => TimeSpan.Zero;

    /// <summary>Gets a description of a disk problem that does not yet prevent writes, or null if none is known.</summary>
    string? Problem => null;

    /// <summary>Gets a warning that says nothing about the disk, and so affects neither votes nor readiness.</summary>
    string? Notice => null;

    /// <summary>Gets why the node could not restart from this journal, or null. Meanwhile writes wait, as on a full disk, and
    /// <see cref="Problem"/> has the same text.</summary>
    string? Suspension => null;

    /// <summary>Gets whether wrong or missing data causes the <see cref="Suspension"/>, rather than a failed read.</summary>
    bool IsDamaged => false;

    /// <summary>Sets the callback for a store's damaged decided data, which a newer snapshot repairs.</summary>
    void OnDamaged(string store, Action<DamagedData> repair)
    {
    }

    /// <summary>Lists the stores that have a base snapshot on disk.</summary>
    IReadOnlyList<string> ListStores() => [];

    /// <summary>Returns the size of a store's snapshot and log on disk.</summary>
    long SizeOf(string store) => 0;

    /// <summary>Loads a store's persisted state, which is empty if the store was never written. The entries are read lazily,
    /// and must be enumerated before the next <see cref="Append"/> to the store. They omit damaged decided entries.</summary>
    /// <exception cref="JournalException">Another record is damaged; the message names it and the remedy.</exception>
    PersistedState Load(string store);

    /// <summary>Reads consecutive decided entries of a store's log from disk, as of one point in time. An entry is returned only
    /// if both it and the <see cref="DecidedWrite"/> that covers it are committed.</summary>
    /// <param name="store">The store's name.</param>
    /// <param name="from">The first slot to read.</param>
    /// <param name="to">The highest slot to read.</param>
    /// <param name="maxBytes">The approximate size limit. The first entry is returned even if it is larger.</param>
    /// <returns>An empty list if slot <paramref name="from"/> is truncated, damaged or not yet known to be decided.</returns>
    /// <exception cref="JournalException">The journal cannot be read.</exception>
    IReadOnlyList<AcceptedEntry> ReadDecided(string store, Slot from, Slot to, int maxBytes);

    /// <summary>Queues writes. Never blocks on the disk.</summary>
    /// <param name="store">The store's name.</param>
    /// <param name="writes">The writes, in order.</param>
    /// <param name="completed">Called once on the journal's thread: with null when all writes are durable, or with the error that
    /// stopped the journal. It must return quickly. Without a callback, the writes do not trigger a sync of their own.</param>
    void Append(string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed);

    /// <summary>Queues writes like <see cref="Append"/>. Until they are durable, the backlog includes
    /// <paramref name="replyBytes"/>, the size of the replies that <paramref name="completed"/> will send.</summary>
    void AppendWithReplies(
        string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed, long replyBytes) =>
        Append(store, writes, completed);

    /// <summary>Returns the slot and the chunks of a store's base snapshot, or null if it has none. The chunks are read lazily,
    /// in order.</summary>
    /// <exception cref="JournalException">A chunk is damaged.</exception>
    (Slot Slot, IEnumerable<byte[]> Chunks)? LoadSnapshot(string store);

    /// <summary>Replaces a store's base snapshot atomically: a crash leaves either the old or the new one intact. The journal
    /// enumerates the chunks off its writer thread, so a large snapshot does not delay votes.</summary>
    Task SaveSnapshotAsync(string store, Slot slot, IEnumerable<byte[]> chunks, CancellationToken cancellationToken);

    /// <summary>Reads a small named record, or returns null if it was never written.</summary>
    byte[]? GetRecord(string name);

    /// <summary>Writes a small named record; completes when it is durable.</summary>
    Task PutRecordAsync(string name, byte[] value, CancellationToken cancellationToken);
}

/// <summary>Why a journal failed.</summary>
internal enum JournalFailure
{
    /// <summary>The setup is wrong, the disk is full, or the journal is closed.</summary>
    Other,

    /// <summary>A read or write failed. The data may be intact.</summary>
    Disk,

    /// <summary>Data was read, and is wrong or incomplete.</summary>
    Damage,
}

/// <summary>The journal cannot read or write. The message gives the cause and the remedy.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class JournalException : Exception
{
    /// <summary>Initializes the exception with a message and an optional cause.</summary>
    public JournalException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }

    internal JournalFailure Cause { get; init; }
}
