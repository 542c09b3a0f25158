using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Checkpoints the write-ahead log (WAL) on the writer's connection, so that the WAL can restart. SQLite's automatic
/// checkpoints fail silently, which would let the WAL grow until the disk is full.</summary>
internal sealed class WalCheckpointer(SqliteConnection connection, string path, JournalOptions options)
{
    // The WAL's size limit as a multiple of the checkpoint interval. It is 64 MB by default.
    private const int MaxIntervals = 16;
    private const long RetryDelayMs = 5_000;
    private long _pendingPages = options.CheckpointPages;    // The first commit checkpoints any pages that an earlier process left.
    private long _failedPages;
    private long _walPages;
    private long _lastAttemptMs;
    private volatile string? _problem;

    /// <summary>Gets the reason why the WAL keeps growing, or null if checkpoints work.</summary>
    public string? Problem => _problem;

    private long MaxWalPages => (long)MaxIntervals * options.CheckpointPages;

    /// <summary>Runs a checkpoint if one is due. Call it after each commit.</summary>
    /// <exception cref="JournalException">Checkpoints fail and the WAL must not grow further.</exception>
    public void CheckpointIfDue()
    {
        var database = connection.Handle!;
        _ = raw.sqlite3_db_status(database, raw.SQLITE_DBSTATUS_CACHE_WRITE, out var pages, out _, 1);
        _pendingPages += pages;

        // After a problem, retry soon even if little is written, because the disk may have recovered.
        var isDue = _pendingPages >= options.CheckpointPages || (_problem is not null && Environment.TickCount64 - _lastAttemptMs > RetryDelayMs);
        if (options.CheckpointPages > 0 && isDue)
        {
            _ = TryCheckpoint();
        }
    }

    /// <summary>Copies the WAL to the database. Returns false if a reader or a disk problem has left a part of it.</summary>
    public bool TryCheckpoint() => TryCheckpoint(raw.SQLITE_CHECKPOINT_PASSIVE);

    /// <summary>Also cuts the WAL to zero bytes. It does not wait for readers, because votes would wait too.</summary>
    public bool TryTruncate()
    {
        _ = raw.sqlite3_busy_timeout(connection.Handle!, 0);
        var isTruncated = TryCheckpoint(raw.SQLITE_CHECKPOINT_TRUNCATE);
        _ = raw.sqlite3_busy_timeout(connection.Handle!, JournalDatabase.BusyTimeoutMs);
        return isTruncated;
    }

    private bool TryCheckpoint(int mode)
    {
        var database = connection.Handle!;
        _lastAttemptMs = Environment.TickCount64;
        var result = raw.sqlite3_wal_checkpoint_v2(database, null, mode, out var length, out var copied);
        var isComplete = result == raw.SQLITE_OK && copied == length;
        if (result is raw.SQLITE_OK or raw.SQLITE_BUSY or raw.SQLITE_LOCKED)
        {
            OnCheckpointed(isComplete, length);
        }
        else
        {
            var message = raw.sqlite3_errmsg(database).utf8_to_string();
            var error = new SqliteException(message, result & 0xFF, raw.sqlite3_extended_errcode(database));
            OnCheckpointFailed(JournalErrors.From(error, path), result & 0xFF);
        }

        return isComplete;
    }

    /// <summary>Records a checkpoint. An open read transaction keeps the WAL from restarting, however much is copied.</summary>
    private void OnCheckpointed(bool isComplete, long length)
    {
        _pendingPages = isComplete ? 0 : _pendingPages;
        _failedPages = 0;
        _problem = length > _walPages && _walPages > MaxWalPages
            ? $"Another program keeps a read transaction open on the database in '{path}', "
                + $"so its write-ahead log has reached {length / 256} MB and keeps growing. Close that program."
            : null;
        _walPages = length;
    }

    /// <summary>Records a failed checkpoint. Committed data is safe in the WAL, so the journal continues for a while in case the
    /// disk recovers.</summary>
    private void OnCheckpointFailed(JournalException error, int code)
    {
        _failedPages += _pendingPages;
        _pendingPages = 0;
        if (_failedPages > MaxWalPages || (code != raw.SQLITE_FULL && options.GetSpaceLevel?.Invoke() is SpaceLevel.Little or SpaceLevel.None))
        {
            throw error;
        }

        _problem = error.Message;
    }
}
