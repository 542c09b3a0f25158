using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Overwrites what deleted rows have left in the database, and then empties its write-ahead log (WAL). It runs in short steps
/// between the writer's commits, after a verification, because a write into a damaged page could spread the damage.
/// </summary>
/// <remarks>Dispose it after SQLite's connection: closing any handle of the database releases SQLite's locks on it.</remarks>
internal sealed class JournalEraser(
    SqliteConnection connection, string path, JournalOptions options, WalCheckpointer checkpointer, int pageBytes) : IDisposable
{
    private const int FirstPage = 2;
    private const int RetryDelayMs = 100;

    private readonly SafeFileHandle _database = UnlockedFile.OpenReadWrite(Path.Combine(path, JournalDatabase.FileName));
    private Phase _phase;
    private Task _verification = Task.CompletedTask;
    private bool _hasMetDamage;
    private long _nextPage;
    private long _retryAtMs;

    private enum Phase
    {
        Idle,
        Pages,
        Wal,
    }

    public bool IsRunning => _phase != Phase.Idle;

    /// <summary>Gets whether the last step had to wait for a reader or for the verification.</summary>
    public bool IsPaused => Environment.TickCount64 < _retryAtMs;

    /// <summary>Continues the running pass, or starts one.</summary>
    public void Step(Func<Task> verifyAsync)
    {
        if (_phase == Phase.Idle)
        {
            _phase = Phase.Pages;
            _nextPage = FirstPage;
            _verification = verifyAsync();
        }

        var hasProgressed = false;
        try
        {
            hasProgressed = _verification.IsCompleted && (_phase == Phase.Pages ? TryZeroPages() : TryEmptyWal());
        }
        catch (SqliteException error) when (error.SqliteErrorCode == raw.SQLITE_CORRUPT && !_hasMetDamage)
        {
            // The verification reports the damage, and the node keeps serving backups. Only a repetition after its success
            // stops the journal.
            _hasMetDamage = true;
            _verification = verifyAsync();
        }

        if (!hasProgressed)
        {
            _retryAtMs = Environment.TickCount64 + RetryDelayMs;
        }
    }

    public void Dispose() => _database.Dispose();

    private bool TryZeroPages()
    {
        // After a complete checkpoint, the file has every commit, and no reader sees an earlier state.
        if (!checkpointer.TryCheckpoint())
        {
            return false;
        }

        var unused = new UnusedBytes(_database, Path.Combine(path, JournalDatabase.FileName), pageBytes);
        var hasMore = unused.Zero(_nextPage, options.ErasePages);
        _hasMetDamage = false;
        _nextPage += options.ErasePages;
        if (!hasMore)
        {
            _phase = Phase.Wal;
        }

        // SQLite would otherwise write the old bytes back from its cache.
        JournalDatabase.Pragma(connection, "shrink_memory");
        return true;
    }

    private bool TryEmptyWal()
    {
        if (!checkpointer.TryTruncate())
        {
            return false;
        }

        if (options.GetSpaceLevel?.Invoke() is null or SpaceLevel.Enough)
        {
            JournalDatabase.PreallocateWal(path, options.CheckpointPages);
        }

        _phase = Phase.Idle;
        options.Probe?.Invoke(JournalStep.AfterErasure);
        return true;
    }
}
