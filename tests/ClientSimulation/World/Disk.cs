using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// A journal without a thread that survives restarts. Disk faults and snapshots are the core simulator's subject.
/// </summary>
internal sealed class Disk(World world) : IJournal
{
    private readonly MemoryStorage _storage = new();

    /// <summary>The process that has the journal open.</summary>
    public Machine Machine { get; set; } = null!;

    public bool IsFull => false;

    public PersistedState Load(string store) => _storage.Load(store);

    public IReadOnlyList<AcceptedEntry> ReadDecided(string store, Slot from, Slot to, int maxBytes) =>
        _storage.ReadDecided(store, from, to, maxBytes);

    public void Append(string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed)
    {
        _storage.Write(store, writes);
        world.Log.CatchUp(this);
        if (completed is not null)
        {
            Machine.Post(TimeSpan.FromMilliseconds(1), () => completed(null));
        }
    }

    public (Slot Slot, IEnumerable<byte[]> Chunks)? LoadSnapshot(string store) => (Slot.Zero, world.Log.Genesis);

    public Task SaveSnapshotAsync(string store, Slot slot, IEnumerable<byte[]> chunks, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public byte[]? GetRecord(string name) => throw new NotSupportedException();

    public Task PutRecordAsync(string name, byte[] value, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask DisposeAsync()
    {
        _storage.Dispose();
        return default;
    }
}
