using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Makes commits durable with <c>fdatasync</c> on Linux. The bundled SQLite would call <c>fsync</c>, which also persists the
/// file's modification time. If ext4 has a journal, that commits it too, and doubles the time of an infrequent sync.
/// </summary>
/// <remarks>SQLite still syncs whatever its consistency depends on: a new WAL with its directory, and each checkpoint.</remarks>
internal sealed class WalSyncer : IDisposable
{
    private const int Interrupted = 4;
    private readonly SafeFileHandle _wal;
    private readonly Func<SafeFileHandle, int> _sync;

    private WalSyncer(SafeFileHandle wal, Func<SafeFileHandle, int> sync) => (_wal, _sync) = (wal, sync);

    /// <summary>Takes over the syncing of a connection's commits. The caller must call <see cref="Sync"/> after each.</summary>
    /// <returns>Null on other platforms, where the connection continues to sync its commits.</returns>
    public static WalSyncer? TakeOver(SqliteConnection connection, string directory, JournalOptions options)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        // SQLite keeps the same WAL file for as long as the connection is open, and holds no lock on it that closing this
        // handle could release.
        JournalDatabase.Pragma(connection, "synchronous=NORMAL");
        return new(JournalDatabase.OpenWal(directory), options.SyncData ?? SyncData);
    }

    /// <summary>Blocks until all commits are on the disk.</summary>
    /// <exception cref="SqliteException">The sync failed; the error is the one that SQLite reports in that case.</exception>
    public void Sync()
    {
        if (_sync(_wal) is not 0 and var error)
        {
            throw new SqliteException(Marshal.GetPInvokeErrorMessage(error), raw.SQLITE_IOERR, raw.SQLITE_IOERR_FSYNC);
        }
    }

    public void Dispose() => _wal.Dispose();

    private static int SyncData(SafeFileHandle file)
    {
        int error;
        do
        {
            error = FDataSync(file) == 0 ? 0 : Marshal.GetLastPInvokeError();
        }
        while (error == Interrupted);
        return error;
    }

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int FDataSync(SafeFileHandle file);
}
