using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Copies the write-ahead log into the database file, so that it begins anew. SQLite would do that by itself, but tells nobody when it fails: the log
/// grows then until the disk is full.</summary>
/// <param name="connection">The one that writes.</param>
/// <param name="place">The data directory.</param>
/// <param name="options">After how many pages, and how much room there is.</param>
internal sealed class LogCopy(SqliteConnection connection, string place, JournalOptions options)
{
    // In terms of the pages after which it is copied: 64 MB.
    private const int MostTimes = 16;
    private const long PauseMs = 5_000;
    private long _due = options.CheckpointPages;    // what an earlier process left is copied first
    private long _failed;
    private long _length;
    private long _triedMs;
    private volatile string? _problem;

    /// <summary>Why the log grows; null while it does not.</summary>
    public string? Problem => _problem;

    private long MostPages => (long)MostTimes * options.CheckpointPages;

    /// <summary>Call it after each commit.</summary>
    /// <exception cref="JournalException">The log has grown as far as it may.</exception>
    public void Committed()
    {
        var database = connection.Handle!;
        _ = raw.sqlite3_db_status(database, raw.SQLITE_DBSTATUS_CACHE_WRITE, out var pages, out _, 1);
        _due += pages;

        // After a problem it looks again soon, also where little is written: the disk may be well.
        var isDue = _due >= options.CheckpointPages || (_problem is not null && Environment.TickCount64 - _triedMs > PauseMs);
        if (options.CheckpointPages == 0 || !isDue)
        {
            return;
        }

        _triedMs = Environment.TickCount64;
        var result = raw.sqlite3_wal_checkpoint_v2(database, null, raw.SQLITE_CHECKPOINT_PASSIVE, out var length, out var copied);
        if (result is raw.SQLITE_OK or raw.SQLITE_BUSY or raw.SQLITE_LOCKED)
        {
            Copied(result == raw.SQLITE_OK && copied == length, length);
        }
        else
        {
            Failed(JournalErrors.From(
                new SqliteException(raw.sqlite3_errmsg(database).utf8_to_string(), result & 0xFF, raw.sqlite3_extended_errcode(database)), place), result & 0xFF);
        }
    }

    /// <summary>Whoever reads an old state keeps the log from beginning anew, however much is copied.</summary>
    private void Copied(bool isWhole, long length)
    {
        _due = isWhole ? 0 : _due;
        _failed = 0;
        _problem = length > _length && _length > MostPages
            ? $"Another program keeps a read transaction open on the database in '{place}', "
                + $"so its write-ahead log has reached {length / 256} MB and keeps growing. Close that program."
            : null;
        _length = length;
    }

    /// <summary>What was committed is safe in the log, so it may go on for a while: the disk may be well again at the next time.</summary>
    private void Failed(JournalException error, int code)
    {
        _failed += _due;
        _due = 0;
        if (_failed > MostPages || (code != raw.SQLITE_FULL && options.Room?.Invoke() is Room.Little or Room.None))
        {
            throw error;
        }

        _problem = error.Message;
    }
}
