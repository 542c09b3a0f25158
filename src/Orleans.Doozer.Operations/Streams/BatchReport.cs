namespace Orleans.Doozer.Operations.Streams;

/// <summary>Describes a batch without its events. The public properties are fields of <c>doozer streams --json</c>.</summary>
internal sealed class BatchReport(StreamPath location, DoozerEntry file)
{
    /// <summary>
    /// Gets the file's name without leading zeros. It is unique in a store, and stays when the batch fails or returns. A delayed
    /// batch gets another one in its queue.
    /// </summary>
    public string Id => IdOf(location.Name);

    public string Path { get; } = file.Path;

    /// <summary>
    /// Gets <c>failed</c>, <c>blocking</c>, <c>waiting</c>, or <c>queued</c> for a batch without a known problem. A delayed batch
    /// is <c>scheduled</c> or <c>overdue</c> until it enters its queue.
    /// </summary>
    public string State => this switch
    {
        { IsOverdue: true } => "overdue",
        { IsScheduled: true } => "scheduled",
        { IsFailed: true } => "failed",
        { IsBlocking: true } => "blocking",
        { IsWaiting: true } => "waiting",
        _ => "queued",
    };

    /// <summary>Gets when it was scheduled or last queued. A failed batch without a record has the time of its failure instead.</summary>
    public DateTimeOffset? Published => Publication ?? FailedAt;

    /// <inheritdoc cref="StreamPath.Due"/>
    public DateTimeOffset? Due => location.Due;

    /// <summary>Gets the name under which a state has scheduled the batch. It is null without a readable pointer.</summary>
    public string? Name => Pointer?.Owner?.Name;

    /// <summary>Gets the ID of the grain that has scheduled the batch under <see cref="Name"/>.</summary>
    public string? Grain => Pointer?.Owner?.Grain;

    public int Bytes { get; } = file.Value.Length;

    /// <summary>Gets the newest record's first unanswered failure, or else its first. It is null without a readable record.</summary>
    public Failure? Failure { get; internal set; }

    /// <summary>Gets or sets the time of publication, which for a failed batch only a readable record has.</summary>
    internal DateTimeOffset? Publication { get; set; } = location.IsFailed ? null : file.Time;

    internal DateTimeOffset? FailedAt { get; } = location.IsFailed ? file.Time : null;

    internal StreamPath Location => location;

    internal Revision Revision { get; } = file.Revision;

    internal bool IsFailed => location.IsFailed;

    internal bool IsQueued => !IsFailed && !IsScheduled;

    /// <summary>Gets whether the batch is delayed, and has not entered its queue, even if it is overdue.</summary>
    internal bool IsScheduled => Due is not null;

    /// <summary>Gets whether a silo should have moved the batch to its queue long ago.</summary>
    internal bool IsOverdue { get; init; }

    /// <summary>Gets whether the batch is queued, and a silo has recorded that a subscriber fails to handle it.</summary>
    internal bool IsBlocking => !IsFailed && Failure is not null && !IsWaiting;

    /// <summary>
    /// Gets whether the batch is queued for a subscriber that does not answer, that lacks room, or whose problem is unknown. That
    /// says nothing against the batch, because a handler may be slow, or hang on an earlier one.
    /// </summary>
    internal bool IsWaiting => !IsFailed && (Failure?.IsUnanswered() == true || LacksRoom || HasUnknownCause);

    /// <summary>Gets whether the batch's newest record is encrypted or damaged, and its name does not tell the cause.</summary>
    internal bool HasUnknownCause => Records.Count > 0 && Failure is null && !LacksRoom;

    /// <summary>
    /// Gets whether the batch waits for room. The name of its record tells that even without the encryption key.
    /// </summary>
    internal bool LacksRoom => Records is [.., var newest] && newest == location.Files.RoomRecordOf(location.Queued);

    /// <summary>Gets or sets whether the store lists the subscribers that had finished the batch when it failed.</summary>
    internal bool HasHandledList { get; set; }

    /// <summary>Gets the paths of the batch's records, from the oldest to the newest.</summary>
    internal IReadOnlyList<string> Records { get; set; } = [];

    /// <summary>Gets or sets the pointer of a named timeout, or null for another batch.</summary>
    internal PointerReport? Pointer { get; set; }

    internal static string IdOf(string name) => name.TrimStart('0') is [>= '1' and <= '9', ..] id ? id : name;
}
