using System.Text;
using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>The reading half of <see cref="SqliteJournal"/>. It verifies each record's checksum before returning it.</summary>
/// <param name="connection">The open database.</param>
/// <param name="path">The data directory, for error messages.</param>
/// <param name="damaged">Receives the store and the decided data that a read found damaged or missing.</param>
internal sealed class SqliteReader(SqliteConnection connection, string path, Action<string, DamagedData>? damaged = null)
{
    private readonly RecordHash _hash = new();

    /// <summary>Reads a store's marks as of one point in time, or returns null if the store was never written.</summary>
    public AcceptorRow? Marks(string store)
    {
        using var transaction = connection.BeginTransaction(deferred: true);
        return Acceptor(store);
    }

    /// <summary>Returns the last slot that an intact mark or snapshot head shows to be decided.</summary>
    public Slot LastDecided(AcceptorRow store) =>
        Slot.Max(Slot.Max(store.Marks.DecidedTo, store.Marks.TruncatedTo), Head(store.Store)?.Slot ?? Slot.Zero);

    /// <summary>Reads the entries from a slot on. A damaged one is omitted if it is decided, and throws otherwise.</summary>
    public IEnumerable<AcceptedEntry> Entries(AcceptorRow store, Slot from)
    {
        foreach (var row in Log(store, from, LogKey.LastSlot))
        {
            if (row.Entry is not null)
            {
                yield return row.Entry;
            }
            else if (row.Slot > LastDecided(store))
            {
                throw JournalErrors.Damaged(path, $"log(store '{store.Store}', slot {row.Slot})");
            }
        }
    }

    /// <summary>Reads the entries from a slot on, until they reach <paramref name="maxBytes"/>.</summary>
    public List<AcceptedEntry> Entries(AcceptorRow store, Slot from, int maxBytes)
    {
        var (page, bytes) = (new List<AcceptedEntry>(), 0L);
        foreach (var entry in Entries(store, from))
        {
            page.Add(entry);
            bytes += entry.Batch.Length;
            if (bytes >= maxBytes)
            {
                break;
            }
        }

        return page;
    }

    /// <summary>Implements <see cref="IJournal.ReadDecided"/>.</summary>
    public IReadOnlyList<AcceptedEntry> ReadDecided(string store, Slot from, Slot to, int maxBytes)
    {
        // The decided mark and the entries must come from one transaction, or a superseded entry could be returned as decided.
        using var transaction = connection.BeginTransaction(deferred: true);
        if (Acceptor(store) is not { } acceptor || from <= acceptor.Marks.TruncatedTo)
        {
            return [];
        }

        var page = new DecidedPage(from, maxBytes);
        var last = Slot.Min(to, acceptor.Marks.DecidedTo);
        foreach (var row in Log(acceptor, from, last))
        {
            if (row.Entry is null || !page.TryAdd(row.Entry))
            {
                break;
            }
        }

        if (page.Entries.Count == 0 && from <= last)
        {
            damaged?.Invoke(store, new(from, IsSnapshot: false));
        }

        return page.Entries;
    }

    /// <summary>Reads the marks of all stores, ordered by store number.</summary>
    public IReadOnlyList<AcceptorRow> Acceptors()
    {
        // Store numbers have no gaps. A missing acceptor row, or a log row without one, would mean a lost promise.
        var found = new List<AcceptorRow>();
        foreach (var row in AcceptorRows())
        {
            found.Add(row.Number == found.Count ? WithNewest(row) : throw Missing(found.Count));
        }

        using var orphans = Prepare("SELECT id FROM log WHERE id < 0 UNION ALL SELECT id FROM log WHERE id >= ?1 LIMIT 1");
        if (orphans.Bind(1, LogKey.Of(found.Count, Slot.Zero)).Step())
        {
            throw Missing(LogKey.StoreOf(orphans.Long(0)));
        }

        return found;

        JournalException Missing(int number) => JournalErrors.Missing(path, $"acceptor(number {number})");
    }

    /// <summary>Lists the visible snapshot of each store.</summary>
    public IEnumerable<SnapshotHead> Heads(bool skipsDamaged = false)
    {
        using var heads = Prepare("SELECT store, generation, slot, chunks, checksum FROM snapshot_head");
        while (heads.Step())
        {
            var head = new SnapshotHead(heads.Text(0), heads.Long(1), new Slot(heads.Long(2)), heads.Long(3));
            if (_hash.Head(heads.Bytes(0), head.Generation, head.Slot.Value, head.Chunks) == heads.Long(4))
            {
                yield return head;
            }
            else if (!skipsDamaged)
            {
                throw JournalErrors.Damaged(path, $"snapshot_head(store '{head.Store}', slot {head.Slot})");
            }
        }
    }

    /// <summary>Returns a store's visible snapshot, or null if it has none.</summary>
    public SnapshotHead? Head(string store) => Heads().FirstOrDefault(head => head.Store == store);

    /// <summary>Lists every snapshot generation that has at least one chunk.</summary>
    public IEnumerable<(string Store, long Generation)> Generations()
    {
        using var rows = Prepare("SELECT DISTINCT store, generation FROM snapshot");
        while (rows.Step())
        {
            yield return (rows.Text(0), rows.Long(1));
        }
    }

    /// <summary>Returns the size of a store's chunks and batches, which SQLite finds without reading them.</summary>
    public long SizeOf(string store)
    {
        using var row = Prepare(
            "SELECT (SELECT total(length(bytes)) FROM snapshot WHERE store = ?1) "
            + "+ (SELECT total(length(batch)) FROM entry WHERE store = ?1)");
        return row.BindText(1, Encoding.UTF8.GetBytes(store)).Step() ? row.Long(0) : 0;
    }

    public byte[] Chunk(SnapshotHead head, long chunk) => FindChunk(head, chunk) ?? throw JournalErrors.Damaged(
        path, $"snapshot(store '{head.Store}', generation {head.Generation}, chunk {chunk}, slot {head.Slot})");

    /// <summary>Reads a chunk, or returns null if it is damaged or missing.</summary>
    public byte[]? FindChunk(SnapshotHead head, long chunk)
    {
        using var chunks = Prepare(
            "SELECT slot, bytes, checksum FROM snapshot WHERE store = ?1 AND generation = ?2 AND chunk = ?3");
        var store = Encoding.UTF8.GetBytes(head.Store);
        var isIntact = chunks.BindText(1, store).Bind(2, head.Generation).Bind(3, chunk).Step()
            && chunks.Long(0) == head.Slot.Value
            && _hash.Chunk(store, head.Generation, chunk, head.Slot.Value, chunks.Bytes(1)) == chunks.Long(2);
        if (isIntact)
        {
            return chunks.Bytes(1).ToArray();
        }

        // A peer may still be copying a snapshot that a repair has replaced.
        if (Head(head.Store) == head)
        {
            damaged?.Invoke(head.Store, new(head.Slot, IsSnapshot: true));
        }

        return null;
    }

    /// <summary>Reads a named record, or returns null if it does not exist.</summary>
    public byte[]? Record(string name)
    {
        using var records = Prepare("SELECT value, checksum FROM record WHERE name = ?1");
        if (!records.BindText(1, Encoding.UTF8.GetBytes(name)).Step())
        {
            return null;
        }

        var value = records.Bytes(0).ToArray();
        return records.Long(1) == _hash.Record(name, value)
            ? value
            : throw JournalErrors.Damaged(path, $"record(name '{name}')");
    }

    public List<string> RecordNames()
    {
        var names = new List<string>();
        using var rows = Prepare("SELECT name FROM record");
        while (rows.Step())
        {
            names.Add(rows.Text(0));
        }

        return names;
    }

    /// <summary>Parses the owner of a stored ballot, which is empty for the zero ballot.</summary>
    public static NodeId Node(string text) => text.Length == 0 ? NodeId.None : NodeId.Parse(text);

    private AcceptorRow? Acceptor(string store) =>
        AcceptorRows().FirstOrDefault(row => row.Store == store) is { } found ? WithNewest(found) : null;

    /// <summary>Reads the rows of the acceptor table without consulting the log.</summary>
    public IEnumerable<AcceptorRow> AcceptorRows(bool skipsDamaged = false)
    {
        using var rows = Prepare("SELECT store, number, round, node, truncated, decided, checksum FROM acceptor ORDER BY number");
        while (rows.Step())
        {
            var (name, number, round) = (rows.Text(0), rows.Long(1), rows.Long(2));
            var (truncated, decided) = (rows.Long(4), rows.Long(5));
            if (_hash.Acceptor(rows.Bytes(0), number, round, rows.Bytes(3), truncated, decided) == rows.Long(6))
            {
                var marks = new StoreMarks(new Ballot(round, Node(rows.Text(3))), new Slot(truncated), new Slot(decided));
                yield return new AcceptorRow(name, (int)number, marks, Slot.Zero);
            }
            else if (!skipsDamaged)
            {
                throw JournalErrors.Damaged(path, $"acceptor(store '{name}')");
            }
        }
    }

    /// <summary>Reads the log's rows from a slot on, including the damaged ones.</summary>
    public IEnumerable<LogRow> Rows(AcceptorRow store, Slot from) => Log(store, from, LogKey.LastSlot);

    // The newest log row may carry a higher decided mark than the acceptor row.
    private AcceptorRow WithNewest(AcceptorRow row)
    {
        var newest = Log(row, Slot.Zero, LogKey.LastSlot, "DESC LIMIT 1").FirstOrDefault();
        return row with { Highest = newest.Slot, Marks = row.Marks.With(new DecidedWrite(newest.Decided)) };
    }

    private IEnumerable<LogRow> Log(AcceptorRow store, Slot from, Slot to, string order = "")
    {
        using var log = Prepare(
            "SELECT id, round, node, decided, checksum, batch FROM log WHERE id BETWEEN ?1 AND ?2 ORDER BY id " + order);
        log.Bind(1, LogKey.Of(store.Number, from)).Bind(2, LogKey.Of(store.Number, to));
        var utf8 = Encoding.UTF8.GetBytes(store.Store);
        var node = NodeId.None;
        while (log.Step())
        {
            var (key, round, name, decided, batch) = (log.Long(0), log.Long(1), log.Text(2), log.Long(3), log.Bytes(5).ToArray());
            var slot = LogKey.SlotOf(key);
            if (_hash.Log(utf8, key, round, log.Bytes(2), decided, batch) != log.Long(4))
            {
                yield return new(slot, Entry: null, Decided: Slot.Zero);
                continue;
            }

            // Consecutive entries nearly always have the same leader, so they share one instance of its id.
            node = name == node.Value ? node : Node(name);
            yield return new(slot, new AcceptedEntry(slot, new Ballot(round, node), batch), new Slot(decided));
        }
    }

    private SqliteStatement Prepare(string sql) => new(connection, sql);
}

/// <summary>A row of the log, with the decided mark that it carries. A damaged row has no entry.</summary>
internal readonly record struct LogRow(Slot Slot, AcceptedEntry? Entry, Slot Decided);

/// <summary>Identifies the visible snapshot of a store.</summary>
internal sealed record SnapshotHead(string Store, long Generation, Slot Slot, long Chunks);

/// <summary>A store's metadata: its number, its marks, and the highest slot in its log, if any.</summary>
internal sealed record AcceptorRow(string Store, int Number, StoreMarks Marks, Slot Highest);
