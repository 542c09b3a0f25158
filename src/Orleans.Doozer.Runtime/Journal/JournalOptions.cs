using Microsoft.Win32.SafeHandles;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>The journal's tuning constants and test hooks.</summary>
internal sealed record JournalOptions
{
    public static JournalOptions Default { get; } = new();

    /// <summary>How long writes without a waiter may stay in memory when nothing else triggers a commit.</summary>
    public TimeSpan LazyFlush { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The size of the unwritten data in memory above which the journal is backlogged.</summary>
    public long MaxBacklogBytes { get; init; } = 64L << 20;

    /// <summary>The maximum number of truncated log rows that one commit deletes. Votes wait for that commit.</summary>
    public int TruncateRows { get; init; } = 1_000;

    /// <summary>
    /// The size of the batches after which such a commit stops. SQLite reads every page of a row to delete it, one at a time,
    /// and old pages may have left the page cache.
    /// </summary>
    public long TruncateBytes { get; init; } = 256 << 10;

    /// <summary>The number of pages that one step of an erasure examines. Votes wait for that step.</summary>
    public int ErasePages { get; init; } = 256;

    /// <summary>The number of WAL pages that triggers a checkpoint. Tests that copy the files use 0 for never.</summary>
    public int CheckpointPages { get; init; } = 1_000;

    /// <summary>The maximum number of database pages, or 0 for no limit. Tests use it to simulate a full disk.</summary>
    public int MaxPages { get; init; }

    /// <summary>Reports how much disk space is left. If it is null, the journal queries the file system.</summary>
    public Func<SpaceLevel>? GetSpaceLevel { get; init; }

    /// <summary>How often a journal with a full disk checks for free space.</summary>
    public TimeSpan SpacePollInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The pause before each pass of the scrubber.</summary>
    public TimeSpan ScrubInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How fast the scrubber reads.</summary>
    public long ScrubBytesPerSecond { get; init; } = 4 << 20;

    /// <summary>The shortest pause between two checks of the files, and between two verifications of the database.</summary>
    public TimeSpan VerifyDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Replaces <c>fdatasync</c> on Linux, and returns its error number or 0. Tests simulate a bad disk with it.</summary>
    public Func<SafeFileHandle, int>? SyncData { get; init; }

    /// <summary>Called on the journal's thread with the duration of each sync. It must return quickly.</summary>
    public Action<TimeSpan>? Synced { get; init; }

    /// <summary>Gets the clock that measures how long a commit takes.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Called on the journal's thread at each <see cref="JournalStep"/>, so that tests can simulate a crash.</summary>
    public Action<JournalStep>? Probe { get; init; }
}

/// <summary>The points in the writer thread's loop at which a test can intervene.</summary>
internal enum JournalStep
{
    /// <summary>The votes of a batch are written but not yet committed.</summary>
    BeforeCommit,

    /// <summary>The votes of a batch are committed, but their completions have not run yet.</summary>
    AfterCommit,

    /// <summary>A piece of a snapshot is written, not yet committed.</summary>
    BeforePieceCommit,

    /// <summary>A piece of a snapshot is committed.</summary>
    AfterPieceCommit,

    /// <summary>A removal of obsolete data is committed.</summary>
    AfterClean,

    /// <summary>The files no longer have the data that was removed before the erasure began.</summary>
    AfterErasure,
}
