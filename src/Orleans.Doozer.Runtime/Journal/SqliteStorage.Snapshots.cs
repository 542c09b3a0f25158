using System.Diagnostics.CodeAnalysis;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Writes snapshots and removes obsolete data.</summary>
internal sealed partial class SqliteStorage
{
    // The number of obsolete chunks that one commit deletes. It is small because votes wait for that commit.
    private const int SnapshotRows = 4;

    // The log that a new snapshot covers is about to be truncated, unless a peer needs it or there is none.
    private const int TruncationDelayMs = 10_000;

    private readonly HashSet<Store> _truncated = [];
    private readonly HashSet<Store> _unerased = [];
    private readonly HashSet<string> _saving = new(StringComparer.Ordinal);
    private readonly Dictionary<Store, long> _truncationDueMs = [];
    private readonly List<(Store Store, long Generation)> _replaced = [];
    private SqliteStatement _chunk;
    private SqliteStatement _head;
    private SqliteStatement _deleteLog;
    private SqliteStatement _deleteChunks;

    // The size of the batches that were written while truncated rows waited for their removal.
    private long _bytesSinceClean;

    public bool HasObsoleteData =>
        _truncated.Count > 0 || (_replaced.Count > 0 && _replaced.Exists(old => _pins.IsFree(old.Store.Name, old.Generation)));

    public bool CanErase => _eraser.IsRunning ? !_eraser.IsPaused : _unerased.Count > 0 && _unerased.Any(IsClean);

    private bool IsSettled => _saving.Count == 0 && _replaced.Count == 0 && _truncated.Count == 0
        && _truncationDueMs.Values.All(static dueMs => Environment.TickCount64 > dueMs);

    public long? NewGeneration(string store, Slot slot)
    {
        var target = Get(store);
        return slot < target.Head.Slot ? null : ++target.LastGeneration;
    }

    public void WriteChunk(string store, long generation, int chunk, Slot slot, byte[] bytes)
    {
        _saving.Add(store);
        var utf8 = Get(store).Utf8;
        Run(_chunk.BindText(1, utf8).Bind(2, generation).Bind(3, chunk).Bind(4, slot.Value).BindBlob(5, bytes)
            .Bind(6, _hash.Chunk(utf8, generation, chunk, slot.Value, bytes)));
    }

    public void SwitchSnapshot(string store, long generation, Slot slot, int chunks)
    {
        var target = Get(store);
        Run(_head.BindText(1, target.Utf8).Bind(2, generation).Bind(3, slot.Value).Bind(4, chunks)
            .Bind(5, _hash.Head(target.Utf8, generation, slot.Value, chunks)));
        if (target.Head.Generation > 0)
        {
            _replaced.Add((target, target.Head.Generation));
        }

        _saving.Remove(store);
        if (slot > target.Marks.TruncatedTo)
        {
            _truncationDueMs[target] = Environment.TickCount64 + TruncationDelayMs;
        }

        target.Head = (generation, slot);
        _bound.Store(store).Decide(slot);
    }

    public void DropSnapshot(string store, long generation)
    {
        _saving.Remove(store);
        _replaced.Add((Get(store), generation));
    }

    public void Clean()
    {
        // Each call deletes a bounded amount, and the next call continues.
        if (_truncated.FirstOrDefault() is { Number: { } number } store)
        {
            CleanLog(store, number);
            return;
        }

        // A generation above the head was never finished, so it cannot have readers.
        var index = _replaced.FindIndex(
            old => old.Generation > old.Store.Head.Generation || _pins.TryRetire(old.Store.Name, old.Generation));
        if (index >= 0)
        {
            var (owner, generation) = _replaced[index];
            if (Run(_deleteChunks.BindText(1, owner.Utf8).Bind(2, generation).Bind(3, SnapshotRows)) < SnapshotRows)
            {
                _replaced.RemoveAt(index);
            }
        }
    }

    public void Erase(Func<Task> verifyAsync)
    {
        if (!_eraser.IsRunning)
        {
            // A pass covers only the rows that were deleted before its start.
            _unerased.RemoveWhere(IsClean);
        }

        _eraser.Step(verifyAsync);
    }

    private bool IsClean(Store store) => !_truncated.Contains(store) && !_replaced.Exists(old => old.Store == store);

    private void CleanLog(Store store, int number)
    {
        var first = LogKey.Of(number, Slot.Zero);
        var truncated = LogKey.Of(number, store.Marks.TruncatedTo);

        // The removal must outpace the writes, or the log would grow without bound.
        var last = FindLastToDelete(first, truncated, _options.TruncateBytes + (2 * _bytesSinceClean));
        _bytesSinceClean = 0;
        Run(_deleteLog.Bind(1, first).Bind(2, last));
        if (last == truncated)
        {
            _truncated.Remove(store);
        }
    }

    private long FindLastToDelete(long first, long truncated, long maxBytes)
    {
        // SQLite finds the length of a batch without reading it.
        using var sizes = new SqliteStatement(
            _connection, "SELECT id, length(batch) FROM log WHERE id BETWEEN ?1 AND ?2 ORDER BY id");
        sizes.Bind(1, first).Bind(2, truncated);
        var bytes = 0L;
        for (var rows = 1; sizes.Step(); rows++)
        {
            bytes += sizes.Long(1);
            if (rows == _options.TruncateRows || bytes >= maxBytes)
            {
                return sizes.Long(0);
            }
        }

        return truncated;
    }

    [MemberNotNull(nameof(_chunk), nameof(_head), nameof(_deleteLog), nameof(_deleteChunks))]
    private void PrepareSnapshots()
    {
        _chunk = Prepare(
            "INSERT OR REPLACE INTO snapshot(store, generation, chunk, slot, bytes, checksum) VALUES (?1, ?2, ?3, ?4, ?5, ?6)");
        _head = Prepare(
            "INSERT OR REPLACE INTO snapshot_head(store, generation, slot, chunks, checksum) VALUES (?1, ?2, ?3, ?4, ?5)");
        _deleteLog = Prepare("DELETE FROM log WHERE id BETWEEN ?1 AND ?2");
        _deleteChunks = Prepare(
            "DELETE FROM snapshot WHERE rowid IN "
            + "(SELECT rowid FROM snapshot WHERE store = ?1 AND generation = ?2 ORDER BY chunk LIMIT ?3)");
    }

    // Loads the marks and heads of all stores, and schedules the removal of any truncated log rows and unfinished or replaced
    // snapshots that a crash left behind.
    private void ReadStores(SqliteReader reader)
    {
        foreach (var row in reader.Acceptors())
        {
            _nextNumber = row.Number + 1;
            var store = new Store(row.Store)
            {
                Number = row.Number,
                Marks = row.Marks,
                Written = row.Marks,
                Highest = row.Highest,
            };
            _stores.Add(row.Store, store);
            if (row.Marks.TruncatedTo > Slot.Zero)
            {
                _truncated.Add(store);
            }
        }

        foreach (var head in reader.Heads())
        {
            var store = Get(head.Store);
            store.Head = (head.Generation, head.Slot);
            store.LastGeneration = head.Generation;
        }

        foreach (var (name, generation) in reader.Generations())
        {
            var store = Get(name);
            store.LastGeneration = Math.Max(store.LastGeneration, generation);
            if (generation != store.Head.Generation)
            {
                _replaced.Add((store, generation));
            }
        }
    }
}
