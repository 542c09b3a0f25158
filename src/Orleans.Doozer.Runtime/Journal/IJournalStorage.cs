using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>The size of a database's pages.</summary>
/// <param name="UsedBytes">The pages that hold data.</param>
/// <param name="FreeBytes">The pages that can be reused.</param>
/// <param name="IsSettled">Whether no snapshot is being written and no data awaits its removal.</param>
internal readonly record struct PageUsage(long UsedBytes, long FreeBytes, bool IsSettled);

/// <summary>The storage behind <see cref="JournalWriter"/>. Only the writer thread calls its methods, and any exception stops the
/// journal.</summary>
internal interface IJournalStorage : IDisposable
{
    /// <summary>Gets whether obsolete data is waiting for removal: truncated log entries or replaced snapshots.</summary>
    bool HasObsoleteData { get; }

    /// <summary>Gets whether <see cref="Erase"/> has work that it can do now.</summary>
    bool CanErase => false;

    /// <summary>Gets a problem that does not yet prevent writes, or null if none is known. Any thread may read it.</summary>
    string? Problem { get; }

    /// <summary>Gets the database's pages as of the last commit.</summary>
    PageUsage Pages => default;

    /// <summary>Verifies that writes still reach the files in the data directory.</summary>
    /// <returns>Why they do not, or null.</returns>
    string? CheckFiles() => null;

    /// <summary>Writes to a store's log and marks.</summary>
    void Write(string store, IReadOnlyList<JournalWrite> writes);

    /// <summary>Writes a named record.</summary>
    void PutRecord(string name, byte[] value);

    /// <summary>Makes all writes since the last call durable, atomically.</summary>
    void Commit();

    /// <summary>Prevents further writes, even on close, because the disk's contents are unknown after an error.</summary>
    void Abandon();

    /// <summary>Allocates a generation for a new snapshot, or returns null if the current snapshot covers a later slot.</summary>
    long? NewGeneration(string store, Slot slot);

    /// <summary>Writes a chunk of a snapshot that is not visible yet.</summary>
    void WriteChunk(string store, long generation, int chunk, Slot slot, byte[] bytes);

    /// <summary>Makes a fully written snapshot the store's visible snapshot.</summary>
    void SwitchSnapshot(string store, long generation, Slot slot, int chunks);

    /// <summary>Discards an unfinished snapshot.</summary>
    void DropSnapshot(string store, long generation);

    /// <summary>Removes a small, bounded amount of obsolete data.</summary>
    void Clean();

    /// <summary>Overwrites a small, bounded part of the removed data, as <see cref="TruncateWrite.Erases"/> requests.</summary>
    /// <param name="verifyAsync">Completes when the stored data has proved to be intact.</param>
    void Erase(Func<Task> verifyAsync)
    {
    }
}
