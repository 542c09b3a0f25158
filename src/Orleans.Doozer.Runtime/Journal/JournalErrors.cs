using Microsoft.Data.Sqlite;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Creates the journal's exceptions. Each message states the failure and the remedy.</summary>
internal static class JournalErrors
{
    public const string ReplaceNodeAdvice = "Move the data directory away and join again as a new node; never edit it.";

    private const long MinFreeBytes = 64 << 10;
    private const int SqliteReadOnly = 8;
    private const int SqliteIoError = 10;
    private const int SqliteCorrupt = 11;
    private const int SqliteFull = 13;
    private const int SqliteCannotOpen = 14;
    private const int SqliteBusy = 5;
    private const int SqliteNotADatabase = 26;

    public static JournalException Damaged(string path, string record) =>
        new($"The record {record} of the journal in '{path}' is damaged: its checksum does not match. {ReplaceNodeAdvice}");

    public static JournalException Missing(string path, string record) =>
        new($"The record {record} of the journal in '{path}' is missing, but other records depend on it. {ReplaceNodeAdvice}");

    public static JournalException Closed(string path) =>
        new($"The journal in '{path}' is closed. The node is stopping; use another node.");

    /// <summary>Translates an exception from a read or write into a <see cref="JournalException"/>.</summary>
    public static JournalException From(Exception cause, string path) => cause switch
    {
        JournalException known => known,
        SqliteException sqlite => new(Describe(sqlite, path), sqlite),
        _ => new(
            $"The journal in '{path}' failed unexpectedly: {cause.Message} Restart the node, and report the error if it recurs.",
            cause),
    };

    /// <summary>Determines whether the disk is too full for any write. At startup, SQLite needs space for its memory-mapped
    /// files, and reports a lack of it as an I/O error.</summary>
    public static bool IsFull(string path) => DiskSpace.FreeBytes(path) < MinFreeBytes;

    private static string Describe(SqliteException error, string path) => error.SqliteErrorCode switch
    {
        SqliteFull or SqliteIoError or SqliteCannotOpen when error.SqliteErrorCode == SqliteFull || IsFull(path) =>
            $"The journal in '{path}' cannot write: its disk is full. Free space there and restart the node.",
        SqliteIoError =>
            $"The journal in '{path}' cannot read or write: "
            + $"the disk reports an I/O error (SQLite {error.SqliteExtendedErrorCode}). "
            + "Check the disk and restart the node; if the error recurs, replace the disk and join again as a new node.",
        SqliteCorrupt or SqliteNotADatabase => $"The database of the journal in '{path}' is damaged: {error.Message}. {ReplaceNodeAdvice}",
        SqliteReadOnly or SqliteCannotOpen =>
            $"The database of the journal in '{path}' cannot be opened for writing: {error.Message}. "
            + "Give the node's user write permission on a writable disk.",
        SqliteBusy =>
            $"Another program holds a write lock on the database of the journal in '{path}'. "
            + "Close it (only read access is allowed while the node runs) and restart the node.",
        _ => $"The journal in '{path}' failed: {error.Message}. Restart the node, and report the error if it recurs.",
    };
}
