using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;
using SQLitePCL;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Verifies that a journal still has everything that its node promised, without changing it. Decided entries and snapshot chunks
/// are not its concern, because they can be repaired.
/// </summary>
internal static class JournalVerifier
{
    /// <summary>Verifies the files of a directory before a writer opens them. The caller holds the directory's lock.</summary>
    /// <returns>Whether the WAL ends with a torn commit.</returns>
    /// <exception cref="JournalException">The journal is damaged or cannot be read.</exception>
    public static bool VerifyClosed(string directory)
    {
        JournalDatabase.RestrictFiles(directory);
        if (JournalFile.IsEmpty(directory, JournalDatabase.FileName))
        {
            RequireNoEarlierJournal(directory, JournalDatabase.WalName, BoundFile.Name);
            return false;
        }

        try
        {
            var isTorn = VerifyWal(directory);
            VerifyDatabase(directory);
            return isTorn;
        }
        catch (IOException error)
        {
            throw JournalErrors.From(error, directory);
        }
    }

    /// <summary>Verifies the pages, the indexes and the schema. It reads the whole database in one transaction.</summary>
    /// <exception cref="SqliteException">They are damaged, or the disk failed to read them.</exception>
    public static void VerifyStructure(SqliteConnection connection)
    {
        var result = JournalDatabase.Pragma(connection, "integrity_check(1)");
        if (result != "ok")
        {
            throw new SqliteException(result.Split('\n')[^1], raw.SQLITE_CORRUPT);
        }

        if (!JournalDatabase.HasSchema(connection))
        {
            throw new SqliteException("the definition of a table has changed", raw.SQLITE_CORRUPT);
        }
    }

    /// <summary>Verifies the promises, undecided votes and named records, also beside a running writer.</summary>
    /// <exception cref="JournalException">One of them is damaged or missing.</exception>
    public static void VerifyPromises(SqliteConnection connection, string directory)
    {
        // The bound is read first, so that it is not newer than the transaction.
        var bound = BoundFile.Read(directory);
        using var transaction = connection.BeginTransaction(deferred: true);
        var reader = new SqliteReader(connection, directory);
        var found = JournalBound.Of(reader, directory);
        if (bound?.FindLoss(found) is { } loss)
        {
            throw JournalErrors.Unrepairable(
                directory, $"it has lost {loss}, because one of its files was damaged, deleted or replaced by an older copy");
        }

        // The writer would take chunks without a head for an unfinished snapshot, and delete them.
        foreach (var (store, _) in reader.Generations())
        {
            if (found.Store(store).DecidedTo > Slot.Zero && reader.Head(store) is null)
            {
                throw JournalErrors.MissingSnapshot(directory, store);
            }
        }
    }

    private static void RequireNoEarlierJournal(string directory, params string[] evidence)
    {
        if (Array.Find(evidence, name => !JournalFile.IsEmpty(directory, name)) is { } name)
        {
            throw JournalErrors.Unrepairable(
                directory, $"{JournalDatabase.FileName} is missing or empty, but {name} shows that it had data");
        }
    }

    private static bool VerifyWal(string directory)
    {
        if (JournalFile.IsEmpty(directory, JournalDatabase.WalName))
        {
            return false;
        }

        using var wal = JournalFile.OpenRead(Path.Combine(directory, JournalDatabase.WalName));
        var state = WalScan.Run(wal);
        if (state == WalState.Damaged)
        {
            throw JournalErrors.Unrepairable(
                directory, $"{JournalDatabase.WalName} has a wrong checksum before its last commit, which a crash cannot cause");
        }

        return state == WalState.Torn;
    }

    // SQLite reports a failed read as corruption. The report counts only if the files can be read, and it is then repeated.
    private static void VerifyDatabase(string directory)
    {
        if (FindCorruption(directory) is null)
        {
            return;
        }

        using (var database = JournalFile.OpenRead(Path.Combine(directory, JournalDatabase.FileName)))
        {
            database.CopyTo(Stream.Null);
        }

        VerifyWal(directory);
        if (FindCorruption(directory) is { } corruption)
        {
            throw JournalErrors.Unrepairable(directory, $"{JournalDatabase.FileName} is malformed ({corruption})");
        }
    }

    private static string? FindCorruption(string directory)
    {
        try
        {
            using var connection = JournalDatabase.OpenReader(directory);
            if (JournalDatabase.CheckFormat(connection, directory, alsoAccepted: Format3Migration.Format))
            {
                RequireNoEarlierJournal(directory, BoundFile.Name);
            }
            else if (JournalDatabase.FormatOf(connection) == JournalDatabase.Format)
            {
                VerifyStructure(connection);
                VerifyPromises(connection, directory);
            }

            return null;
        }
        catch (SqliteException error) when (JournalErrors.MayBeCorruption(error))
        {
            return error.Message;
        }
    }
}
