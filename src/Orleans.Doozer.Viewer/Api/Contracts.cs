using System.Text.Json.Serialization;

namespace Orleans.Doozer.Viewer.Api;

// These records are the JSON bodies that http-api.md and Live/README.md document.
internal sealed record ErrorInfo(string Code, string Message, long? Oldest = null, long? Revision = null);

internal sealed record ErrorReply(ErrorInfo Error, FileInfoReply? Current = null, bool? Directory = null);

internal sealed record SessionInfo
{
    /// <summary>Gets the frame type. It is set only on the WebSocket.</summary>
    public string? Type { get; init; }

    public required string Access { get; init; }

    public required bool SignedIn { get; init; }

    public required bool CanSignIn { get; init; }

    public string? Csrf { get; init; }

    public required string State { get; init; }

    /// <summary>Gets a text that changes with the caller and its permissions. It is null while they are unknown.</summary>
    public string? Identity { get; init; }

    /// <summary>Gets a text that changes with the caller, but not with an access token's permissions.</summary>
    public string? User { get; init; }

    /// <summary>Gets the globs that the caller's access token may read, or null without a token.</summary>
    public IReadOnlyList<string>? Readable { get; init; }

    public string? Token { get; init; }

    public IReadOnlyList<string>? Feeds { get; init; }

    public string? Reason { get; init; }

    public string? Node { get; init; }

    public string? Store { get; init; }

    public IReadOnlyList<string>? Stores { get; init; }

    public string? ClusterName { get; init; }

    public string? DisplayName { get; init; }

    public string? ClusterId { get; init; }

    public string? Address { get; init; }

    public string? Version { get; init; }

    public long? Revision { get; init; }

    public long? OldestRevision { get; init; }

    public int? MaxValueBytes { get; init; }
}

internal sealed record SignIn(string? Secret);

/// <summary>A child of a directory. Its kind is <c>file</c>, <c>directory</c> or <c>missing</c>.</summary>
internal sealed record TreeEntry(
    string Name, string Kind, long? Revision = null, int? Length = null, string? Encoding = null, string? Content = null,
    bool? Truncated = null) : ValueFields(Content, Truncated);

internal sealed record TreeReply(long At, string Path, int Count, bool More, IReadOnlyList<TreeEntry> Entries);

internal sealed record FoundFile(
    string Path, long Revision, int Length, string? Encoding, string? Content, bool? Truncated, long? Time, string? Author,
    long? Expires) : ValueFields(Content, Truncated);

internal sealed record FindReply(long At, string Glob, bool More, string? Next, IReadOnlyList<FoundFile> Files);

internal sealed record FileInfoReply(
    long At, string Path, long Revision, int Length, string Encoding, string? Content, bool? Truncated,
    long? Time = null, string? Author = null, bool? Ephemeral = null, bool? Writable = null, long? Expires = null,
    bool? Tombstone = null) : ValueFields(Content, Truncated);

internal sealed record FileVersion(
    long Revision, string Kind, int? Length = null, string? Encoding = null, string? Content = null, bool? Truncated = null,
    bool? BeforeHistory = null, long? Time = null, string? Author = null) : ValueFields(Content, Truncated);

internal sealed record HistoryReply(
    long At, string Path, long Oldest, bool More, IReadOnlyList<FileVersion> Versions, bool? Versioned);

internal sealed record EventInfo(
    long Revision, string Kind, string Path, int? Length = null, string? Encoding = null, string? Content = null,
    bool? Truncated = null, long? Previous = null, int? Changes = null, long? Time = null, string? Author = null,
    long? Expires = null) : ValueFields(Content, Truncated);

internal sealed record EventsReply(long At, long Oldest, long From, long Next, IReadOnlyList<EventInfo> Events);

/// <summary>The newest change of each file, newest first.</summary>
internal sealed record ChangesReply(long At, long Oldest, IReadOnlyList<EventInfo> Changes);

internal sealed record WriteBody(
    [property: JsonRequired] long Revision, [property: JsonRequired] string Encoding, [property: JsonRequired] string Value,
    string? Lease = null, bool? Edit = null, double? Ttl = null, bool? Force = null);

internal sealed record ChangeBody(
    string? Path, [property: JsonRequired] long Revision, string? Value = null, string? Encoding = null, bool? Delete = null,
    string? Lease = null, double? Ttl = null);

internal sealed record SeenFile(string? Path, [property: JsonRequired] long Revision);

internal sealed record TransactionBody(ChangeBody?[]? Changes, SeenFile?[]? Checks = null, bool? Force = null);

internal sealed record RestoreBody(
    [property: JsonRequired] long Revision, SeenFile?[]? Files, bool? Force = null, bool? DryRun = null);

internal sealed record LeaseResult(string Lease, int LeftMs);

internal sealed record TokenRow(string Name, long Bytes, long? Quota, long? Rate, TokenPermissions? Permissions, string? Problem);

internal sealed record TokenPermissions(IReadOnlyList<string> Reads, IReadOnlyList<string> Writes, bool Operates);

internal sealed record TokensReply(IReadOnlyList<TokenRow> Tokens);

/// <summary>A file that differs from the baseline. Its change is <c>created</c>, <c>changed</c> or <c>deleted</c>.</summary>
internal sealed record FileDifference(
    string Path, string Change, long? WasRevision, int? WasLength, long? Revision, int? Length, long? Time, string? Author,
    ValueInfo? Was, ValueInfo? Now);

internal sealed record CompareReply(
    long At, string Path, long From, int Count, bool? Short, IReadOnlyList<FileDifference> Files, IReadOnlyList<string>? Blocked,
    bool? Evicts, bool? SkipsMembership, bool? SkipsStreams, long? BeforeTransaction, bool? MayDivideTransaction,
    IReadOnlyList<string> Warnings, bool Writable);

internal sealed record RollbackBody(string? Path, [property: JsonRequired] long Revision, long? At = null, bool? Force = null);

internal sealed record WriteResult(long Revision);

internal sealed record JobsReply(long At, long Time)
{
    public int Count { get; set; }

    public int Problems { get; set; }

    public int Unreadable { get; set; }

    public int Unexamined { get; set; }

    public int Matching { get; set; }

    public IEnumerable<JobInfo> Jobs { get; set; } = [];
}

internal sealed record JobInfo(string Name, string Path, long Revision, string Status, string Cron, string Zone, bool Paused)
{
    public string? Problem { get; init; }

    public bool Late { get; init; }

    public string? Warning { get; init; }

    public long? Next { get; init; }

    public long? RetryAt { get; init; }

    public long? HeldRetryAt { get; init; }

    /// <summary>Gets the due time that identifies the run which a cancellation would take.</summary>
    public long? Run { get; init; }

    public bool HasRetry { get; init; }

    public bool CanRun { get; init; }

    public bool CanCancel { get; init; }

    public bool Writable { get; init; }

    public JobRunInfo? Running { get; init; }

    public IReadOnlyList<JobAttemptInfo> History { get; init; } = [];
}

internal sealed record JobRunInfo(string Owner, long? Started);

internal sealed record JobAttemptInfo(
    bool Manual, int Attempt, long Started, long Ended, string? Owner, string Outcome, string? Error, string? Exception);
