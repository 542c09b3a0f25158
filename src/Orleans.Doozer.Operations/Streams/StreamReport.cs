namespace Orleans.Doozer.Operations.Streams;

/// <summary>
/// Describes a stream that has queued, failed or delayed batches. The tools use their machine's clock, because reading the
/// cluster's clock takes a write. The public properties are the fields of <c>doozer streams --json</c>.
/// </summary>
internal sealed class StreamReport
{
    /// <summary>Summarizes batches that are in the order of publication.</summary>
    internal StreamReport(StreamFiles files, string stream, List<BatchReport> batches, DateTimeOffset now)
    {
        Files = files;
        Stream = stream;
        Batches = batches;
        Failed = batches.Count(static batch => batch.IsFailed);
        Scheduled = batches.Count(static batch => batch.IsScheduled);
        Overdue = batches.Count(static batch => batch.IsOverdue);
        NextDue = batches.Min(static batch => batch.Due);
        var first = batches.Find(static batch => batch.IsQueued);
        Age = StreamTotals.AgeOf(first?.Published, now);
        Blocker = batches.Find(static batch => batch.IsBlocking);
        Stuck = Blocker ?? batches.Find(static batch => batch.IsWaiting);
        IsDelayed = StreamTotals.IsDelay(Age);
        LastFailure = Stuck?.Failure ?? batches.FindLast(static batch => batch.Failure is not null)?.Failure;
    }

    public string Service => Files.Service;

    public string Provider => Files.Provider;

    /// <summary>Gets the <see cref="StreamName"/>.</summary>
    public string Stream { get; }

    /// <summary>
    /// Gets the first of <c>blocked</c>, <c>failed</c>, <c>overdue</c>, <c>delayed</c>, <c>queued</c> and <c>scheduled</c> that
    /// applies.
    /// </summary>
    public string Status => this switch
    {
        { Stuck: not null } => "blocked",
        { Failed: > 0 } => "failed",
        { Overdue: > 0 } => "overdue",
        { IsDelayed: true } => "delayed",
        { Backlog: > 0 } => "queued",
        _ => "scheduled",
    };

    /// <summary>Gets the number of queued batches.</summary>
    public int Backlog => Batches.Count - Failed - Scheduled;

    /// <summary>Gets the number of failed batches.</summary>
    public int Failed { get; }

    /// <summary>Gets the number of delayed batches that have not entered the queue.</summary>
    public int Scheduled { get; }

    /// <summary>Gets how many of those have been due for more than a minute.</summary>
    public int Overdue { get; }

    /// <summary>Gets when the first of them is due, or null.</summary>
    public DateTimeOffset? NextDue { get; }

    /// <summary>Gets the age of the first queued batch, or null if there is no backlog.</summary>
    public long? AgeSeconds => Backlog > 0 ? (long)Age.TotalSeconds : null;

    /// <summary>Gets the ID of the first queued batch that blocks the stream.</summary>
    public string? BlockedBy => Blocker?.Id;

    public string? Subscriber => LastFailure?.Subscriber;

    /// <summary>Gets why the stream is blocked, or else why its newest failed batch has failed.</summary>
    public string? LastError => LastFailure?.Reason;

    internal StreamFiles Files { get; }

    /// <summary>Gets the queued and failed batches in the order of publication, and then the delayed ones.</summary>
    internal IReadOnlyList<BatchReport> Batches { get; }

    internal TimeSpan Age { get; }

    internal bool IsDelayed { get; }

    internal BatchReport? Blocker { get; }

    /// <summary>Gets the <see cref="Blocker"/>, or else the first batch that waits for an answer.</summary>
    internal BatchReport? Stuck { get; }

    internal Failure? LastFailure { get; }

    internal bool NeedsAttention => Stuck is not null || Failed > 0 || Overdue > 0 || IsDelayed;
}
