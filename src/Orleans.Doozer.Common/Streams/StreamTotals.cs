namespace Orleans.Doozer;

/// <summary>Reads the little that <see cref="StreamTotals"/> needs of a store.</summary>
internal interface IStreamDirectories
{
    /// <summary>Returns the number of entries of a directory, or 0 if it does not exist.</summary>
    Task<int> CountAsync(string directory, CancellationToken cancellationToken);

    /// <summary>Returns the time of a directory's first file, or null if it has none.</summary>
    Task<DateTimeOffset?> FindFirstTimeAsync(string directory, CancellationToken cancellationToken);

    /// <summary>Returns the first path that matches a glob and follows a path, or null.</summary>
    Task<string?> FindNextAsync(string glob, string? after, CancellationToken cancellationToken);
}

/// <summary>
/// Counts the batches of a queue or of several, and decides whether they need attention, for <c>doozer status</c>, the web UI
/// and the health check. The cost does not depend on the size of the backlog.
/// </summary>
/// <param name="Queued">The number of batches that are not finished.</param>
/// <param name="Age">The age of the first of them, or zero.</param>
/// <param name="Failed">The number of batches in <c>failed</c>.</param>
internal sealed record StreamTotals(int Queued, TimeSpan Age, int Failed)
{
    // A record outlives its batch only until a silo deletes it. A blockage behind so many is reported once it is a delay.
    private const int MaxRecordsExamined = 100;

    private static readonly TimeSpan DelayedAfter = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Gets how long a provider's first scheduled batch has been due. It is zero before that time, and null without such a batch.
    /// Only that batch's queue has it, because finding the first one of each queue would take a scan.
    /// </summary>
    public TimeSpan? DueFor { get; init; }

    /// <summary>Gets whether a queued batch has the record of a blockage. Only <see cref="SummarizeAsync"/> sets it.</summary>
    public bool IsBlocked { get; private init; }

    public bool IsDelayed => IsDelay(Age);

    public bool IsOverdue => IsDelay(DueFor.GetValueOrDefault());

    public bool NeedsAttention => IsBlocked || IsDelayed || IsOverdue || Failed > 0;

    /// <summary>Gets a clause on the overdue batches, or null if there are none.</summary>
    public string? OverdueProblem =>
        IsOverdue ? $"a scheduled batch is overdue by {(long)DueFor.GetValueOrDefault().TotalSeconds} s" : null;

    /// <summary>Gets why the streams need attention, as a clause without a remedy, or null.</summary>
    public string? Problem =>
        NeedsAttention ? string.Join(", and ", new[] { BlockedProblem, QueueProblem, OverdueProblem }.OfType<string>()) : null;

    private string? BlockedProblem => IsBlocked ? "at least one stream is blocked" : null;

    private string? QueueProblem
    {
        get
        {
            var failed = Failed == 1 ? "1 batch of stream events has failed" : $"{Failed} batches of stream events have failed";
            var queued = Queued == 1 ? "1 batch has" : $"the oldest of {Queued} batches has";
            var delay = $"{queued} been queued for {(long)Age.TotalSeconds} s";
            return (Failed > 0, IsDelayed) switch
            {
                (true, true) => $"{failed}, and {delay}",
                (true, false) => failed,
                (false, true) => $"stream events are delayed: {delay}",
                _ => null,
            };
        }
    }

    public static bool IsDelay(TimeSpan age) => age > DelayedAfter;

    /// <summary>Returns a file's age, which is zero if its time is unknown or ahead of this machine's clock.</summary>
    public static TimeSpan AgeOf(DateTimeOffset? written, DateTimeOffset now) =>
        written < now ? now - written.Value : TimeSpan.Zero;

    public static StreamTotals Sum(IEnumerable<StreamTotals> parts)
    {
        var sum = new StreamTotals(0, TimeSpan.Zero, 0);
        foreach (var part in parts)
        {
            sum = new(sum.Queued + part.Queued, part.Age > sum.Age ? part.Age : sum.Age, sum.Failed + part.Failed)
            {
                DueFor = sum.DueFor ?? part.DueFor,
            };
        }

        return sum;
    }

    /// <summary>
    /// Adds up a provider's queues, and looks for a blocked stream. The health check omits that, because a silo repeats a failed
    /// call, and a single failure must not degrade every process.
    /// </summary>
    public static async Task<StreamTotals> SummarizeAsync(
        IStreamDirectories store, StreamFiles files, StreamTotals[] queues, CancellationToken cancellationToken)
    {
        var sum = Sum(queues);
        string? record = null;
        for (var examined = 0; sum.Queued > 0 && examined < MaxRecordsExamined; examined++)
        {
            record = await store.FindNextAsync($"{files.Blocked}/*/*/*", record, cancellationToken).ConfigureAwait(false);
            if (record is null)
            {
                break;
            }

            if (StreamPath.TryParse(record) is { } path
                && await store.FindNextAsync(path.Queued, after: null, cancellationToken).ConfigureAwait(false) is not null)
            {
                return sum with { IsBlocked = true };
            }
        }

        return sum;
    }

    /// <summary>Returns the totals of a provider's queues, in the order of their numbers.</summary>
    public static async Task<StreamTotals[]> ReadAsync(
        IStreamDirectories store, StreamFiles files, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var queues = await Task.WhenAll(Enumerable.Range(0, StreamFiles.QueueCount).Select(ReadQueueAsync)).ConfigureAwait(false);
        var next = await DelayedBatches.FindFirstAsync(files, (glob, after) => store.FindNextAsync(glob, after, cancellationToken))
            .ConfigureAwait(false);
        if (next is { } delayed)
        {
            queues[delayed.Queue] = queues[delayed.Queue] with { DueFor = AgeOf(delayed.Due, now) };
        }

        return queues;

        async Task<StreamTotals> ReadQueueAsync(int queue)
        {
            var queued = await store.CountAsync(files.QueueOf(queue), cancellationToken).ConfigureAwait(false);
            var failed = await store.CountAsync(files.FailedOf(queue), cancellationToken).ConfigureAwait(false);
            if (queued == 0)
            {
                return new(0, TimeSpan.Zero, failed);
            }

            var first = await store.FindFirstTimeAsync(files.QueueOf(queue), cancellationToken).ConfigureAwait(false);
            return new(queued, AgeOf(first, now), failed);
        }
    }
}
