using Microsoft.Data.Sqlite;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Creates the journal's exceptions. Each message states the failure and the remedy.</summary>
internal static class JournalErrors
{
    public const string SalvageAdvice =
        "restore a backup, or run 'doozerd recover' or 'doozerd --dump' with --intact-prefix, which can lose writes.";

    public const string ReplaceNodeAdvice =
        "If 'doozer status' shows a quorum without this node, move the data directory away and join again as a new node; never "
        + "edit it. Otherwise keep the directory, and start the other voters. If no node has intact data, " + SalvageAdvice;

    private const long MinFreeBytes = 64 << 10;
    private const int SqliteError = 1;
    private const int SqliteReadOnly = 8;
    private const int SqliteIoError = 10;
    private const int SqliteCorrupt = 11;
    private const int SqliteFull = 13;
    private const int SqliteCannotOpen = 14;
    private const int SqliteBusy = 5;
    private const int SqliteNotADatabase = 26;
    private const int SqliteShortRead = 522;

    // SQLITE_IOERR_NOMEM, _LOCK, _SHMOPEN, _SHMLOCK and _SHMMAP report a lack of memory, locks or descriptors.
    private static readonly int[] SqliteResourceErrors = [3082, 3850, 4618, 5130, 5386];

    // These are EIO; Linux's EBADMSG, ESTALE and EUCLEAN; and Windows' ERROR_CRC, ERROR_IO_DEVICE and ERROR_FILE_CORRUPT.
    private static readonly uint[] DeviceErrors = [5, 74, 116, 117, 0x80070017, 0x8007045D, 0x80070570];

    public static JournalException Unrepairable(string path, string cause) =>
        new($"The journal in '{path}' is damaged: {cause}. {ReplaceNodeAdvice}") { Cause = JournalFailure.Damage };

    public static JournalException Damaged(string path, string record) =>
        Unrepairable(path, $"the checksum of the record {record} does not match");

    public static JournalException Missing(string path, string record) =>
        Unrepairable(path, $"the record {record} is missing, but other records depend on it");

    public static JournalException MissingSnapshot(string path, string store) => Missing(path, $"snapshot_head(store '{store}')");

    public static JournalException NoIntactPrefix(string path, Exception cause) =>
        new($"The journal in '{path}' is damaged, and has no intact prefix: its identity, its membership data or a snapshot "
            + "cannot be read. Use another node's data directory, or restore a backup.", cause)
        { Cause = JournalFailure.Damage };

    public static JournalException NoSnapshot(string store, IEnumerable<string> causes) =>
        new($"Store '{store}' is damaged, and has no intact prefix: {string.Join("; ", causes)}. "
            + "Use another node's data directory, or restore a backup.")
        { Cause = JournalFailure.Damage };

    /// <summary>Determines whether damage can cause an error. A failed read causes some of these too.</summary>
    public static bool MayBeCorruption(SqliteException error) =>
        error.SqliteErrorCode is SqliteError or SqliteCorrupt or SqliteNotADatabase;

    /// <summary>Determines whether a failed verification shows corruption, a loss or an error of the disk.</summary>
    public static bool IsEvidenceOfDamage(Exception error) => error switch
    {
        JournalException journal => journal.Cause != JournalFailure.Other,
        SqliteException { SqliteErrorCode: SqliteIoError } io => !SqliteResourceErrors.Contains(io.SqliteExtendedErrorCode),
        SqliteException sqlite => MayBeCorruption(sqlite),
        IOException => DeviceErrors.Contains(unchecked((uint)error.HResult)),
        _ => false,
    };

    /// <summary>Determines whether an error shows wrong or missing data, provided that the disk can read the files.</summary>
    public static bool IsWrongData(Exception? error) => error switch
    {
        JournalException journal => journal.Cause == JournalFailure.Damage,
        SqliteException sqlite => MayBeCorruption(sqlite) || sqlite.SqliteExtendedErrorCode == SqliteShortRead,
        _ => false,
    };

    public static string DescribeUnverified(string path, Exception cause) =>
        $"The journal in '{path}' could not be verified ({cause.Message}). That is no sign of damage, so the node keeps voting "
        + "and retries. Check the process's open files, its memory and its permissions.";

    public static JournalException Closed(string path) =>
        new($"The journal in '{path}' is closed. The node is stopping; use another node.");

    /// <summary>Translates an exception from a read or write into a <see cref="JournalException"/>.</summary>
    public static JournalException From(Exception cause, string path) => cause switch
    {
        JournalException known => known,
        SqliteException sqlite => new(Describe(sqlite, path), sqlite) { Cause = CauseOf(sqlite, path) },
        IOException when IsFull(path) => new(DescribeFullDisk(path), cause),
        IOException => new(DescribeIoError(path, cause.Message), cause) { Cause = JournalFailure.Disk },
        _ => new(
            $"The journal in '{path}' failed unexpectedly: {cause.Message} Restart the node, and report the error if it recurs.",
            cause),
    };

    /// <summary>Determines whether the disk is too full for any write. At startup, SQLite needs space for its memory-mapped
    /// files, and reports a lack of it as an I/O error.</summary>
    public static bool IsFull(string path) => DiskSpace.FreeBytes(path) < MinFreeBytes;

    private static JournalFailure CauseOf(SqliteException error, string path) =>
        error.SqliteErrorCode is SqliteIoError or SqliteCorrupt && !IsFull(path) ? JournalFailure.Disk : JournalFailure.Other;

    private static string DescribeFullDisk(string path) =>
        $"The journal in '{path}' cannot write: its disk is full. Free space there and restart the node.";

    private static string DescribeIoError(string path, string detail) =>
        $"The journal in '{path}' cannot read or write: the disk reports an I/O error ({detail}). "
        + "Check the disk and restart the node; if the error recurs, replace the disk and join again as a new node.";

    private static string Describe(SqliteException error, string path) => error.SqliteErrorCode switch
    {
        SqliteFull or SqliteIoError or SqliteCannotOpen when error.SqliteErrorCode == SqliteFull || IsFull(path) =>
            DescribeFullDisk(path),
        SqliteIoError => DescribeIoError(path, $"SQLite {error.SqliteExtendedErrorCode}"),
        SqliteCorrupt or SqliteNotADatabase =>
            $"The journal in '{path}' cannot read a page ({error.Message}); the error may be temporary. Check the disk, take a "
            + "backup, and restart the node, which then verifies its files.",
        SqliteReadOnly or SqliteCannotOpen =>
            $"The database of the journal in '{path}' cannot be opened for writing: {error.Message}. "
            + "Give the node's user write permission on a writable disk, and check the process's limit of open files.",
        SqliteBusy =>
            $"Another program holds a write lock on the database of the journal in '{path}'. "
            + "Close it (only read access is allowed while the node runs) and restart the node.",
        _ => $"The journal in '{path}' failed: {error.Message}. Restart the node, and report the error if it recurs.",
    };
}
