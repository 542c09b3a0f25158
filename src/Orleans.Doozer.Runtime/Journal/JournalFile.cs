namespace Orleans.Doozer.Runtime.Journal;

/// <summary>The journals of data directories that nobody uses now.</summary>
public static class JournalFile
{
    /// <summary>Whether there is a journal in a directory.</summary>
    public static bool Exists(string directory) => File.Exists(PathIn(directory));

    /// <summary>
    /// Puts the journal of one directory into another, in one step: whenever the process ends, that one has its old journal or the new one, whole.
    /// </summary>
    /// <param name="from">Where it is; this directory is deleted.</param>
    /// <param name="to">Where it belongs.</param>
    /// <param name="kept">The file name under which the journal that was there stays; null when there was none.</param>
    /// <exception cref="JournalException">A journal is still open; nothing has changed.</exception>
    public static void Move(string from, string to, string? kept)
    {
        var (file, next) = (PathIn(to), PathIn(from));
        if (Array.Find([file + "-wal", next + "-wal"], File.Exists) is { } open)
        {
            // SQLite would take it for the log of whatever database lies beside it.
            throw new JournalException($"'{open}' still exists, so its journal was not closed. Nothing has changed; try again.");
        }

        // The directory is synced with the first commit in the new journal, because that makes a log.
        if (kept is null)
        {
            File.Move(next, file);
        }
        else
        {
            File.Replace(next, file, Path.Combine(to, kept));
        }

        Directory.Delete(from, recursive: true);
    }

    /// <summary>Deletes the journal of a node that has joined a cluster and got nothing of it yet: it stores nothing, and never voted.</summary>
    /// <returns>False when it has something.</returns>
    /// <exception cref="JournalException">The directory is in use, or its journal is damaged.</exception>
    public static bool DeleteIfEmpty(string directory)
    {
        using var taken = DirectoryLock.Take(directory);
        using (var connection = JournalDatabase.OpenReader(directory))
        {
            if (new SqliteReader(connection, directory).Heads().Any())
            {
                return false;
            }
        }

        foreach (var part in new[] { "-wal", "-shm", "" })
        {
            File.Delete(PathIn(directory) + part);
        }

        return true;
    }

    private static string PathIn(string directory) => Path.Combine(directory, JournalDatabase.FileName);
}
