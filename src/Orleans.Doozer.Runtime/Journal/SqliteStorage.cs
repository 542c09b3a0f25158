using System.Text;
using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;
using SQLitePCL;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>The writing half of <see cref="SqliteJournal"/>. Only the journal's thread calls its methods.</summary>
internal sealed partial class SqliteStorage : IJournalStorage
{
    private readonly string _path;
    private readonly SqliteConnection _connection;
    private readonly JournalOptions _options;
    private readonly WalCheckpointer _checkpointer;
    private readonly WalSyncer? _syncer;
    private readonly JournalBound _bound;
    private readonly BoundFile _boundFile;
    private readonly OpenJournalFiles _files;
    private readonly JournalEraser _eraser;
    private readonly SnapshotPins _pins;
    private readonly RecordHash _hash = new();
    private readonly Dictionary<string, Store> _stores = new(StringComparer.Ordinal);
    private readonly HashSet<Store> _touched = [];
    private readonly List<SqliteStatement> _statements = [];
    private readonly SqliteStatement _begin;
    private readonly SqliteStatement _commit;
    private readonly SqliteStatement _log;
    private readonly SqliteStatement _marks;
    private readonly SqliteStatement _record;
    private readonly SqliteStatement _pageCount;
    private readonly SqliteStatement _freePageCount;
    private readonly long _pageBytes;
    private long _usedPages;
    private long _freePages;
    private bool _inTransaction;
    private int _nextNumber;

    public SqliteStorage(SqliteConnection connection, string path, JournalOptions options, SnapshotPins pins)
    {
        _path = path;
        _connection = connection;
        _options = options;
        _pins = pins;
        _checkpointer = new WalCheckpointer(connection, path, options);
        JournalDatabase.Pragma(connection, "wal_autocheckpoint=0");
        if (options.MaxPages > 0)
        {
            JournalDatabase.Pragma(connection, FormattableString.Invariant($"max_page_count={options.MaxPages}"));
        }

        try
        {
            _begin = Prepare("BEGIN IMMEDIATE");
            _commit = Prepare("COMMIT");
            _log = Prepare(
                "INSERT OR REPLACE INTO log(id, round, node, decided, checksum, batch) VALUES (?1, ?2, ?3, ?4, ?5, ?6)");
            _marks = Prepare(
                "INSERT OR REPLACE INTO acceptor(store, number, round, node, truncated, decided, checksum) "
                + "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)");
            _record = Prepare(JournalRecords.Put);
            _pageCount = Prepare("PRAGMA page_count");
            _freePageCount = Prepare("PRAGMA freelist_count");
            _pageBytes = ReadNumber(Prepare("PRAGMA page_size"));
            PrepareSnapshots();
            var reader = new SqliteReader(connection, path);
            ReadStores(reader);
            CountPages();
            _bound = JournalBound.Of(reader, path);
            _boundFile = new BoundFile(path);
            _files = new OpenJournalFiles(path);
            _eraser = new JournalEraser(connection, path, options, _checkpointer, (int)_pageBytes);
            _syncer = WalSyncer.TakeOver(connection, path, options);
        }
        catch
        {
            // SQLite keeps the database open while a statement exists. The files may be damaged, so they stay as they are.
            JournalDatabase.KeepWalOnClose(connection);
            Dispose();
            throw;
        }
    }

    public string? Problem => _checkpointer.Problem;

    public PageUsage Pages => new(_usedPages * _pageBytes, _freePages * _pageBytes, IsSettled);

    /// <summary>Syncs the commits that a killed process left in the page cache, before any reply depends on them.</summary>
    public void SyncEarlierCommits() => Sync();

    /// <summary>Gets the handles through which the scrubber reaches the files.</summary>
    public OpenJournalFiles Files => _files;

    public string? CheckFiles()
    {
        if (_files.FindUnlinked() is not { } name)
        {
            return null;
        }

        if (name == JournalDatabase.WalName)
        {
            // The open handle still reaches the acknowledged commits. If this fails, the next start finds them missing.
            _ = raw.sqlite3_wal_checkpoint_v2(_connection.Handle!, null, raw.SQLITE_CHECKPOINT_FULL, out _, out _);
        }

        return $"The journal in '{_path}' cannot write: {name} was deleted, moved or replaced while the node was running. "
            + "Take a backup with 'doozer backup', and then restart the node, which verifies its files.";
    }

    public void Write(string store, IReadOnlyList<JournalWrite> writes)
    {
        var target = Get(store);
        var bound = _bound.Store(store);
        foreach (var write in writes)
        {
            bound.Add(write);
            if (write is AcceptWrite accept)
            {
                target.Accepted.Add(accept.Entry);
            }
            else
            {
                target.Marks = target.Marks.With(write);
            }

            if (write is TruncateWrite { Erases: true })
            {
                _unerased.Add(target);
            }
        }

        _touched.Add(target);
    }

    public void PutRecord(string name, byte[] value)
    {
        _bound.Records.Add(name);
        _bound.RecordWrites++;
        Run(JournalRecords.Bind(_record, _hash, name, value));
        Run(JournalRecords.Bind(_record, _hash, JournalRecords.Writes, JournalRecords.EncodeWrites(_bound.RecordWrites)));
    }

    public void Commit()
    {
        foreach (var store in _touched)
        {
            WriteStore(store);
        }

        _touched.Clear();
        if (_inTransaction)
        {
            // Inside the transaction, this needs no lock and no system call.
            CountPages();
            _commit.Execute();
            _inTransaction = false;
            Sync();
            _checkpointer.CheckpointIfDue();
        }
    }

    public void Abandon()
    {
        JournalDatabase.KeepWalOnClose(_connection);
        _ = raw.sqlite3_exec(_connection.Handle!, "ROLLBACK");
    }

    public void Dispose()
    {
        foreach (var statement in _statements)
        {
            statement.Dispose();
        }

        // The files are null if the constructor failed before it opened them.
        _syncer?.Dispose();
        _boundFile?.Dispose();
        _connection.Dispose();
        _files?.Dispose();
        _eraser?.Dispose();
    }

    private static long ReadNumber(SqliteStatement query)
    {
        long number = 0;
        while (query.Step())
        {
            number = query.Long(0);
        }

        return number;
    }

    private void CountPages()
    {
        _freePages = ReadNumber(_freePageCount);
        _usedPages = ReadNumber(_pageCount) - _freePages;
    }

    private SqliteStatement Prepare(string sql)
    {
        var statement = new SqliteStatement(_connection, sql);
        _statements.Add(statement);
        return statement;
    }

    // The bound follows the sync, so a power failure cannot leave it ahead of the journal. It precedes the completions, so it
    // includes everything that a killed process acknowledged.
    private void Sync()
    {
        _syncer?.Sync();
        _boundFile.Write(_bound);
    }

    // The first change begins the transaction, so a commit without changes costs nothing.
    private int Run(SqliteStatement change)
    {
        if (!_inTransaction)
        {
            _begin.Execute();
            _inTransaction = true;
        }

        return change.Execute();
    }

    // The decided mark rises with every slot, so it is stored in the log row of the store's highest slot, and a commit of votes
    // and that mark writes one page. The acceptor row is written only for a promise, a truncation, or a decided mark that no
    // new log row carries.
    private void WriteStore(Store store)
    {
        // A log without an acceptor row would look like a lost promise, so the store's first commit writes that row.
        store.Number ??= _nextNumber++;
        foreach (var entry in store.Accepted)
        {
            // The base snapshot covers the truncated slots, so they do not belong in the log.
            if (entry.Slot > store.Marks.TruncatedTo)
            {
                WriteEntry(store, entry);
            }
        }

        store.Accepted.Clear();
        if (store.Written != store.Marks)
        {
            WriteMarks(store);
        }
    }

    private void WriteEntry(Store store, AcceptedEntry entry)
    {
        var (key, round, decided) = (LogKey.Of(store.Number!.Value, entry.Slot), entry.Ballot.Round, store.Marks.DecidedTo);
        var node = Encoding.UTF8.GetBytes(entry.Ballot.Node.Value);
        Run(_log.Bind(1, key).Bind(2, round).BindText(3, node).Bind(4, decided.Value)
            .Bind(5, _hash.Log(store.Utf8, key, round, node, decided.Value, entry.Batch)).BindBlob(6, entry.Batch));
        _bytesSinceClean += _truncated.Count > 0 ? entry.Batch.Length : 0;
        if (entry.Slot >= store.Highest)
        {
            store.Highest = entry.Slot;
            store.Written = store.Written is { } written ? written with { DecidedTo = decided } : null;
        }
    }

    private void WriteMarks(Store store)
    {
        var (promised, truncated, decided) = store.Marks;
        var (number, node) = (store.Number!.Value, Encoding.UTF8.GetBytes(promised.Node.Value));
        Run(_marks.BindText(1, store.Utf8).Bind(2, number).Bind(3, promised.Round).BindText(4, node).Bind(5, truncated.Value)
            .Bind(6, decided.Value)
            .Bind(7, _hash.Acceptor(store.Utf8, number, promised.Round, node, truncated.Value, decided.Value)));
        if (truncated > (store.Written ?? default).TruncatedTo)
        {
            _truncated.Add(store);
            _truncationDueMs.Remove(store);
        }

        store.Written = store.Marks;
    }

    private Store Get(string name)
    {
        if (!_stores.TryGetValue(name, out var store))
        {
            _stores[name] = store = new Store(name);
        }

        return store;
    }

    /// <summary>The writer thread's in-memory state for one store.</summary>
    private sealed class Store(string name)
    {
        public string Name { get; } = name;

        public byte[] Utf8 { get; } = Encoding.UTF8.GetBytes(name);

        /// <summary>The store's number in log keys, or null until it has an acceptor row. Numbers are consecutive.</summary>
        public int? Number { get; set; }

        public StoreMarks Marks { get; set; }

        /// <summary>The marks on disk, combined from the acceptor row and the log row of the highest slot. It is null until there
        /// is an acceptor row.</summary>
        public StoreMarks? Written { get; set; }

        /// <summary>The highest slot that was ever written to its log.</summary>
        public Slot Highest { get; set; }

        /// <summary>The entries of this commit.</summary>
        public List<AcceptedEntry> Accepted { get; } = [];

        /// <summary>The visible snapshot. Generation 0 means that there is none.</summary>
        public (long Generation, Slot Slot) Head { get; set; }

        public long LastGeneration { get; set; }
    }
}
