using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Handles to the files that SQLite has open. On Unix, writes and syncs still succeed after a file was deleted or replaced.
/// </summary>
/// <remarks>Dispose it after SQLite's connection: closing any handle of the database releases SQLite's locks on it.</remarks>
internal sealed class OpenJournalFiles(string directory) : IDisposable
{
    private const int DontNeed = 4;

    // Only Linux can evict a file from the page cache. Elsewhere, the database's existence is checked instead.
    private readonly SafeFileHandle? _database = OperatingSystem.IsLinux() ? Open(directory, JournalDatabase.FileName) : null;

    // Windows does not delete a file that SQLite has open.
    private readonly SafeFileHandle? _wal = OperatingSystem.IsWindows() ? null : Open(directory, JournalDatabase.WalName);

    private SafeFileHandle? _reader;

    /// <summary>Returns the name of a file that is no longer in the directory, or null. Only the writer may call it.</summary>
    public string? FindUnlinked()
    {
        if (!IsLinked(_database, JournalDatabase.FileName))
        {
            return JournalDatabase.FileName;
        }

        return IsLinked(_wal, JournalDatabase.WalName) ? null : JournalDatabase.WalName;
    }

    /// <summary>Asks Linux to drop the database from the page cache, so that the next reads reach the disk.</summary>
    public void EvictDatabase()
    {
        if (_database is not null)
        {
            // The call is only advice. If it fails, the reads see the cached pages, as on other systems.
            _ = Advise(_database, 0, 0, DontNeed);
        }
    }

    /// <summary>Determines whether the disk can read the whole database and WAL. Only the scrubber may call it.</summary>
    public bool AreReadable()
    {
        try
        {
            _reader ??= Open(directory, JournalDatabase.FileName);
            ReadToEnd(_reader);

            // SQLite holds no lock on the WAL, so this handle may be closed.
            using var wal = Open(directory, JournalDatabase.WalName);
            ReadToEnd(wal);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _reader?.Dispose();
        _database?.Dispose();
        _wal?.Dispose();
    }

    private static void ReadToEnd(SafeFileHandle file)
    {
        var buffer = new byte[64 << 10];
        var length = RandomAccess.GetLength(file);
        for (long offset = 0; offset < length; offset += buffer.Length)
        {
            _ = RandomAccess.Read(file, buffer, offset);
        }
    }

    private static SafeFileHandle Open(string directory, string name) => UnlockedFile.OpenRead(Path.Combine(directory, name));

    [DllImport("libc", EntryPoint = "posix_fadvise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Advise(SafeFileHandle file, nint offset, nint length, int advice);

    // Existence does not suffice, because a reader's connection creates a new WAL. .NET does not expose the inode number, so the
    // times of the last write are compared, allowing for another program that touches the file between two calls.
    private bool IsLinked(SafeFileHandle? open, string name)
    {
        var path = Path.Combine(directory, name);
        if (open is null)
        {
            return File.Exists(path);
        }

        var before = File.GetLastWriteTimeUtc(open);
        return File.GetLastWriteTimeUtc(path) == before || File.GetLastWriteTimeUtc(open) != before;
    }
}
