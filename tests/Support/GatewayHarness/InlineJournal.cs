using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Gateway.Tests.Support;

/// <summary>The journal of one store. It commits on the caller's thread, so it needs no disposal.</summary>
internal class InlineJournal(StateMachine first, params NodeId[] voters) : IJournal
{
    private readonly MemoryStorage _storage = new();

    private (Slot Slot, IEnumerable<byte[]> Chunks) _snapshot =
        (Slot.Zero, [.. SnapshotCodec.Encode(first.CaptureAt(Slot.Zero), [new(new(1), new VotingConfiguration(voters))], 1024)]);

    public bool IsFull { get; set; }

    public string? Suspension { get; set; }

    /// <summary>Gets the callback through which the store learns of damage.</summary>
    public Action<DamagedData>? ReportDamage { get; private set; }

    public void OnDamaged(string store, Action<DamagedData> repair) => ReportDamage = repair;

    public virtual PersistedState Load(string store) => _storage.Load(store);

    public IReadOnlyList<AcceptedEntry> ReadDecided(string store, Slot from, Slot to, int maxBytes) =>
        _storage.ReadDecided(store, from, to, maxBytes);

    public virtual void Append(string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed)
    {
        _storage.Write(store, writes);
        completed?.Invoke(null);
    }

    public (Slot Slot, IEnumerable<byte[]> Chunks)? LoadSnapshot(string store) => _snapshot;

    public virtual Task SaveSnapshotAsync(
        string store, Slot slot, IEnumerable<byte[]> chunks, CancellationToken cancellationToken)
    {
        _snapshot = (slot, [.. chunks]);
        return Task.CompletedTask;
    }

    public byte[]? GetRecord(string name) => throw new NotSupportedException();

    public Task PutRecordAsync(string name, byte[] value, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask DisposeAsync() => default;
}
