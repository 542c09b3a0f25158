using Microsoft.Data.Sqlite;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Creates the journal's exceptions. Each message states the failure and the remedy.</summary>
internal static class JournalErrors
{
    public const string Replace = "Move the data directory away and join again as a new node; never edit it.";

    private const long LeastFree = 64 << 10;
    private const int SqliteReadOnly = 8;
    private const int SqliteIoError = 10;
    private const int SqliteCorrupt = 11;
    private const int SqliteFull = 13;
    private const int SqliteCannotOpen = 14;
    private const int SqliteBusy = 5;
    private const int SqliteNotADatabase = 26;

    public static JournalException Damaged(string place, string record) =>
        new($"The record {record} of the journal in '{place}' is damaged: its checksum does not match. {Replace}");

    public static JournalException Missing(string place, string record) =>
        new($"The record {record} of the journal in '{place}' is missing, but other records depend on it. {Replace}");

    public static JournalException Closed(string place) =>
        new($"The journal in '{place}' is closed. The node is stopping; use another node.");

    /// <summary>Translates an exception from a read or write into a <see cref="JournalException"/>.</summary>
    public static JournalException From(Exception cause, string place) => cause switch
    {
        JournalException known => known,
        SqliteException sqlite => new(Describe(sqlite, place), sqlite),
        _ => new(
            $"The journal in '{place}' failed unexpectedly: {cause.Message} Restart the node, and report the error if it recurs.",
            cause),
    };

    /// <summary>Determines whether the disk is too full for any write. At startup, SQLite needs space for its memory-mapped
    /// files, and reports a lack of it as an I/O error.</summary>
    public static bool IsFull(string place) => DiskSpace.FreeBytes(place) < LeastFree;

    private static string Describe(SqliteException error, string place) => error.SqliteErrorCode switch
    {
        SqliteFull or SqliteIoError or SqliteCannotOpen when error.SqliteErrorCode == SqliteFull || IsFull(place) =>
            $"The journal in '{place}' cannot write: its disk is full. Free space there and restart the node.",
        SqliteIoError =>
            $"The journal in '{place}' cannot read or write: "
            + $"the disk reports an I/O error (SQLite {error.SqliteExtendedErrorCode}). "
            + "Check the disk and restart the node; if the error recurs, replace the disk and join again as a new node.",
        SqliteCorrupt or SqliteNotADatabase => $"The database of the journal in '{place}' is damaged: {error.Message}. {Replace}",
        SqliteReadOnly or SqliteCannotOpen =>
            $"The database of the journal in '{place}' cannot be opened for writing: {error.Message}. "
            + "Give the node's user write permission on a writable disk.",
        SqliteBusy =>
            $"Another program holds a write lock on the database of the journal in '{place}'. "
            + "Close it (only read access is allowed while the node runs) and restart the node.",
        _ => $"The journal in '{place}' failed: {error.Message}. Restart the node, and report the error if it recurs.",
    };
}
