using System.ComponentModel;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// The journal of a node without a disk. Its contents are lost when the process exits, so the node's identity must not outlive
/// the process either. It uses the same writer as the disk journal: completions run in order on the writer's thread, never inline
/// in <see cref="Append"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemoryJournal : IJournal
{
    private readonly MemoryStorage _storage = new();
    private readonly JournalWriter _writer;
    private readonly SnapshotSaver _saver;

    /// <summary>Creates an empty journal.</summary>
    /// <param name="logger">Logs a fault.</param>
    /// <param name="faulted">Called once if a completion throws, which is the only fault that can stop this journal.</param>
    public MemoryJournal(ILogger<MemoryJournal>? logger = null, Action<JournalException>? faulted = null)
    {
        _writer = new JournalWriter(
            _storage, "memory", JournalOptions.Default, logger ?? NullLogger<MemoryJournal>.Instance, faulted);
        _saver = new SnapshotSaver(_writer);
        _writer.Start();
    }

    /// <inheritdoc/>
    public bool IsFull => false;

    /// <inheritdoc/>
    public PersistedState Load(string store) => Read().Load(store);

    /// <inheritdoc/>
    public IReadOnlyList<AcceptedEntry> ReadDecided(string store, Slot from, Slot to, int maxBytes) =>
        Read().ReadDecided(store, from, to, maxBytes);

    /// <inheritdoc/>
    public void Append(string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed) =>
        _writer.Append(storage => storage.Write(store, writes), completed);

    /// <inheritdoc/>
    public (Slot Slot, IEnumerable<byte[]> Chunks)? LoadSnapshot(string store) => Read().LoadSnapshot(store);

    /// <inheritdoc/>
    public Task SaveSnapshotAsync(string store, Slot slot, IEnumerable<byte[]> chunks, CancellationToken cancellationToken) =>
        _saver.SaveAsync(store, slot, chunks, cancellationToken);

    /// <inheritdoc/>
    public byte[]? GetRecord(string name) => Read().GetRecord(name);

    /// <inheritdoc/>
    public Task PutRecordAsync(string name, byte[] value, CancellationToken cancellationToken)
    {
        JournalRecords.ValidateName(name);
        return _writer.AppendAsync(storage => storage.PutRecord(name, value)).WaitAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(_writer.StopAsync());

    private MemoryStorage Read()
    {
        _writer.ThrowIfClosed();
        return _storage;
    }
}
