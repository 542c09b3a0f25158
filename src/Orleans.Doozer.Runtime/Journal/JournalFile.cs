using System.ComponentModel;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>File operations on the journal of a data directory that is not in use.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class JournalFile
{
    /// <summary>Determines whether a directory contains a journal.</summary>
    public static bool Exists(string directory) => File.Exists(PathIn(directory));

    /// <summary>Determines whether a directory contains a journal, or what remains of one whose database is missing.</summary>
    internal static bool HasAnyPart(string directory) =>
        Exists(directory) || !IsEmpty(directory, JournalDatabase.WalName) || !IsEmpty(directory, BoundFile.Name);

    /// <summary>Determines whether a file is missing or empty. SQLite reports a length of one byte as empty too.</summary>
    internal static bool IsEmpty(string directory, string name) =>
        new FileInfo(Path.Combine(directory, name)) is not { Exists: true, Length: > 1 };

    /// <summary>
    /// Moves a journal to another directory atomically: after a crash, the target has either its old journal or the new one.
    /// </summary>
    /// <param name="from">The source directory, which is deleted afterwards.</param>
    /// <param name="to">The target directory.</param>
    /// <param name="backupName">The file name under which the target's old journal is kept, or null if it has none.</param>
    /// <exception cref="JournalException">A journal is still open; nothing has changed.</exception>
    public static void Move(string from, string to, string? backupName)
    {
        var (file, next) = (PathIn(to), PathIn(from));
        if (Array.Find([file + "-wal", next + "-wal"], File.Exists) is { } open)
        {
            // SQLite would apply the leftover WAL to whichever database is next to it.
            throw new JournalException($"'{open}' still exists, so its journal was not closed. Nothing has changed; try again.");
        }

        // The next start writes the identity of whichever journal is in place.
        IdentityFile.Delete(to);

        if (backupName is null)
        {
            File.Move(next, file);
        }
        else
        {
            File.Replace(next, file, Path.Combine(to, backupName));
        }

        File.Move(Path.Combine(from, BoundFile.Name), Path.Combine(to, BoundFile.Name), overwrite: true);
        DiskSync.SyncDirectory(to);
        Directory.Delete(from, recursive: true);
    }

    /// <summary>Keeps a damaged journal's WAL, which is never checkpointed, beside the backup of <see cref="Move"/>.</summary>
    internal static void SetWalAside(string directory, string backupName)
    {
        var wal = Path.Combine(directory, JournalDatabase.WalName);
        if (File.Exists(wal))
        {
            File.Move(wal, Path.Combine(directory, backupName + "-wal"));
        }
    }

    /// <summary>Copies the identity file beside the backup of <see cref="Move"/>, whose identity may be unreadable.</summary>
    internal static void KeepIdentity(string directory, string backupName) =>
        IdentityFile.Read(directory)?.Write(directory, backupName + "-identity");

    /// <summary>Deletes the journal of a node that joined a cluster but has not received a snapshot yet. Such a node stores
    /// nothing and has never voted.</summary>
    /// <returns>False if the journal has a snapshot and was kept.</returns>
    /// <exception cref="JournalException">The directory is in use, or its journal is damaged.</exception>
    public static bool DeleteIfEmpty(string directory)
    {
        using var directoryLock = DirectoryLock.Acquire(directory);
        using (var connection = JournalDatabase.OpenReader(directory))
        {
            if (new SqliteReader(connection, directory).Heads().Any())
            {
                return false;
            }
        }

        IdentityFile.Delete(directory);
        foreach (var part in new[] { "-bound", "-wal", "-shm", "" })
        {
            File.Delete(PathIn(directory) + part);
        }

        return true;
    }

    /// <summary>Opens a file for reading, although another handle may write it.</summary>
    internal static FileStream OpenRead(string path) => new(UnlockedFile.OpenRead(path), FileAccess.Read);

    private static string PathIn(string directory) => Path.Combine(directory, JournalDatabase.FileName);
}
