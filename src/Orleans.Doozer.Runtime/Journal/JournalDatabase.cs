using System.Globalization;
using System.Text;
using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Opens the database file and defines its format and schema.</summary>
internal static class JournalDatabase
{
    public const string FileName = "journal.db";

    public const string WalName = FileName + "-wal";

    /// <summary>The format that this version writes. Newer formats are rejected, because it could miss their promises.</summary>
    public const long Format = 5;

    /// <summary>How long a statement waits for another connection's lock.</summary>
    public const int BusyTimeoutMs = 10_000;

    // "Dooz" in ASCII. It distinguishes a journal from other SQLite databases, also for file(1).
    private const long ApplicationId = 0x446F6F7A;

    private const int NoCheckpointOnClose = 1006;

    // Keys are never NULL. Small rows are clustered by key (WITHOUT ROWID). Batches and chunks are not, because in such a table
    // SQLite reads a row's overflow pages to compare its key, which cost 100 reads per append. The batch is the last column, so
    // that the other columns can be read without those pages.
    private const string Schema =
        "CREATE TABLE log(id INTEGER PRIMARY KEY, round INTEGER NOT NULL, node TEXT NOT NULL, decided INTEGER NOT NULL, "
        + "checksum INTEGER NOT NULL,\n"
        + "    batch BLOB NOT NULL);\n"
        + "CREATE TABLE acceptor(store TEXT NOT NULL PRIMARY KEY, number INTEGER NOT NULL, round INTEGER NOT NULL, "
        + "node TEXT NOT NULL,\n"
        + "    truncated INTEGER NOT NULL, decided INTEGER NOT NULL, checksum INTEGER NOT NULL) WITHOUT ROWID;\n"
        + "CREATE TABLE snapshot(store TEXT NOT NULL, generation INTEGER NOT NULL, chunk INTEGER NOT NULL, "
        + "slot INTEGER NOT NULL,\n"
        + "    bytes BLOB NOT NULL, checksum INTEGER NOT NULL, PRIMARY KEY(store, generation, chunk));\n"
        + "CREATE TABLE snapshot_head(store TEXT NOT NULL PRIMARY KEY, generation INTEGER NOT NULL, slot INTEGER NOT NULL,\n"
        + "    chunks INTEGER NOT NULL, checksum INTEGER NOT NULL) WITHOUT ROWID;\n"
        + "CREATE TABLE record(name TEXT NOT NULL PRIMARY KEY, value BLOB NOT NULL, checksum INTEGER NOT NULL) WITHOUT ROWID;\n"
        + "CREATE VIEW entry AS SELECT acceptor.store AS store, log.id & 17592186044415 AS slot, log.round AS round, "
        + "log.node AS node,\n"
        + "    log.decided AS decided, log.batch AS batch FROM log JOIN acceptor ON acceptor.number = log.id >> 44;\n"
        + "CREATE VIEW identity AS SELECT substr(name, 10) AS name, CAST(value AS TEXT) AS value FROM record "
        + "WHERE name LIKE 'identity/%';";

    /// <summary>Opens the one connection that writes. The caller holds the directory's lock.</summary>
    /// <param name="directory">The data directory.</param>
    /// <param name="isNew">Whether the database has no tables yet; <see cref="Create"/> makes them.</param>
    /// <param name="alsoAccepted">An earlier format that the caller can read.</param>
    public static SqliteConnection OpenWriter(string directory, out bool isNew, long alsoAccepted = Format)
    {
        RestrictFiles(directory);
        PrivateFile.EnsureCreated(Path.Combine(directory, FileName));
        var connection = Connect(directory, SqliteOpenMode.ReadWriteCreate);
        try
        {
            // Verify that the file is a journal before anything is written to it.
            isNew = CheckFormat(connection, directory, alsoAccepted);
            if (Pragma(connection, "journal_mode=WAL") is not "wal")
            {
                throw new JournalException(
                    $"The file system of '{directory}' does not support a write-ahead log. Use a local disk.");
            }

            // FULL syncs the WAL at every commit; NORMAL would lose promises in a power failure, unless a WalSyncer takes
            // over. The next two pragmas are for macOS, where fsync alone leaves the data in the drive's cache.
            Pragma(connection, "synchronous=FULL");
            Pragma(connection, "fullfsync=1");
            Pragma(connection, "checkpoint_fullfsync=1");
            Pragma(connection, "journal_size_limit=67108864");
            Invariant(Pragma(connection, "synchronous") == "2", "SQLite does not sync at commit");
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Opens a read-only connection, which never delays the writer, and leaves the files as it found them.</summary>
    /// <param name="directory">The data directory.</param>
    /// <param name="isDamaged">Whether to read a database that is truncated or has errors in its schema.</param>
    public static SqliteConnection OpenReader(string directory, bool isDamaged = false)
    {
        var connection = Connect(directory, SqliteOpenMode.ReadWrite, keepsWal: File.Exists(Path.Combine(directory, WalName)));
        try
        {
            Pragma(connection, "query_only=1");
            if (isDamaged)
            {
                Pragma(connection, "writable_schema=1");
            }

            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Prevents the checkpoint with which the last connection would close, and the deletion of the WAL.</summary>
    public static void KeepWalOnClose(SqliteConnection connection) =>
        _ = raw.sqlite3_db_config(connection.Handle!, NoCheckpointOnClose, 1, out _);

    /// <summary>Makes the journal's existing files private, and rejects links.</summary>
    public static void RestrictFiles(string directory)
    {
        foreach (var name in new[] { FileName, WalName, FileName + "-shm", FileName + "-journal", BoundFile.Name })
        {
            PrivateFile.RestrictIfExists(Path.Combine(directory, name));
        }
    }

    public static long FormatOf(SqliteConnection connection) =>
        long.Parse(Pragma(connection, "user_version"), CultureInfo.InvariantCulture);

    /// <summary>Determines whether the tables have their definitions, which SQLite stores as text without a checksum.</summary>
    public static bool HasSchema(SqliteConnection connection)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        using var tables = new SqliteStatement(connection, "SELECT sql FROM sqlite_master WHERE type = 'table'");
        while (tables.Step())
        {
            found.Add(WithoutSpaces(tables.Text(0)));
        }

        var expected = Schema.Split(';').Where(sql => sql.Contains("CREATE TABLE", StringComparison.Ordinal));
        return found.IsSupersetOf(expected.Select(WithoutSpaces));

        static string WithoutSpaces(string sql) => string.Concat(sql.Split(' ', '\r', '\n'));
    }

    /// <summary>Creates the tables and the node id record of a new database in one transaction.</summary>
    public static void Create(SqliteConnection connection, string node)
    {
        using var transaction = connection.BeginTransaction();
        using (var command = connection.CreateCommand())
        {
            command.CommandText = Schema;
            command.ExecuteNonQuery();
            command.CommandText = string.Create(
                CultureInfo.InvariantCulture, $"PRAGMA application_id={ApplicationId}; PRAGMA user_version={Format};");
            command.ExecuteNonQuery();
        }

        using (var put = new SqliteStatement(connection, JournalRecords.Put))
        {
            JournalRecords.Bind(put, new RecordHash(), JournalRecords.Node, Encoding.UTF8.GetBytes(node)).Execute();
        }

        transaction.Commit();
    }

    /// <summary>Preallocates the WAL of an open database by filling it with zeros up to its working size. A commit that extends
    /// the file takes 25% longer, and a node that rarely writes would otherwise have 1,000 such commits ahead of it. The zeros
    /// are harmless, because SQLite reads no further than the last complete commit.</summary>
    /// <param name="directory">The data directory. Its database must not be written during the call.</param>
    /// <param name="pages">The number of pages after which the WAL is checkpointed and restarts.</param>
    public static void PreallocateWal(string directory, int pages)
    {
        using var log = OpenWal(directory);
        var zeros = new byte[WalScan.FrameBytes * 64];
        for (var (at, end) = (RandomAccess.GetLength(log), (long)WalScan.FrameBytes * pages); at < end; at += zeros.Length)
        {
            RandomAccess.Write(log, zeros, at);
        }
    }

    /// <summary>Opens the WAL file of an open database for writing.</summary>
    public static SafeFileHandle OpenWal(string directory) =>
        File.OpenHandle(Path.Combine(directory, WalName), FileMode.Open, FileAccess.Write, FileShare.ReadWrite);

    /// <summary>Sets or queries a pragma, and returns its first value as text.</summary>
    public static string Pragma(SqliteConnection connection, string pragma)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "PRAGMA " + pragma;
        return Convert.ToString(command.ExecuteScalar(), CultureInfo.InvariantCulture) ?? "";
    }

    private static SqliteConnection Connect(string directory, SqliteOpenMode mode, bool keepsWal = false)
    {
        // Pooling is off so that a closed journal leaves no file open, and its directory can be moved or locked again.
        var text = new SqliteConnectionStringBuilder
        {
            DataSource = Path.Combine(directory, FileName),
            Mode = mode,
            Pooling = false,
            DefaultTimeout = 10,
        };
        var connection = new SqliteConnection(text.ToString());
        try
        {
            connection.Open();
            if (keepsWal)
            {
                KeepWalOnClose(connection);
            }

            Pragma(connection, FormattableString.Invariant($"busy_timeout={BusyTimeoutMs}"));
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Rejects a database that this version cannot use, and returns whether the database has no tables yet.</summary>
    public static bool CheckFormat(SqliteConnection connection, string directory, long alsoAccepted)
    {
        var application = long.Parse(Pragma(connection, "application_id"), CultureInfo.InvariantCulture);
        var format = FormatOf(connection);
        using var tables = new SqliteStatement(connection, "SELECT count(*) FROM sqlite_master");
        tables.Step();
        var isEmpty = tables.Long(0) == 0;
        if (isEmpty && application == 0 && format == 0)
        {
            return true;
        }

        if (application != ApplicationId && IdentityFile.Read(directory) is not null)
        {
            throw JournalErrors.Unrepairable(directory, $"according to its header, {FileName} is not the database of a node");
        }

        if (application != ApplicationId)
        {
            throw new JournalException(
                $"'{Path.Combine(directory, FileName)}' is not the database of a node. Choose another data directory.");
        }

        if (format > Format)
        {
            throw new JournalException(
                $"The journal in '{directory}' was written by a newer version (format {format}; this version uses {Format}). "
                + "Start the node with the newer version.");
        }

        if (!isEmpty && format == alsoAccepted)
        {
            return false;
        }

        if (!isEmpty && format is > 0 and < Format)
        {
            throw new JournalException(
                $"The journal in '{directory}' was written by an earlier version (format {format}; this version uses {Format}) "
                + "and cannot be migrated. To keep the files, start the old nodes with their old doozerd, and start new nodes "
                + "with empty data directories at other addresses. Then copy the files: "
                + "doozer -a doozer:?ca=OLD-NODE dump '/**' | doozer -a doozer:?ca=NEW-NODE load");
        }

        if (isEmpty || format != Format)
        {
            throw JournalErrors.Unrepairable(directory, "its database is missing its tables");
        }

        return false;
    }

    private static void Invariant(bool condition, string reason) => Consensus.Invariant.Require(condition, reason);
}
