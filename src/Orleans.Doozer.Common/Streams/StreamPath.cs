namespace Orleans.Doozer;

/// <summary>The path of a batch, or of one of its records, in the layout of <see cref="StreamFiles"/>.</summary>
/// <param name="Root">The provider's directory.</param>
/// <param name="Queue">The number of the batch's queue.</param>
/// <param name="Name">The name of the batch's file.</param>
/// <param name="IsFailed">Whether the batch is in <c>failed</c>, instead of its queue.</param>
/// <param name="IsRecord">Whether the file is a <see cref="FailureRecord"/> of the batch.</param>
internal readonly record struct StreamPath(string Root, int Queue, string Name, bool IsFailed, bool IsRecord = false)
{
    /// <summary>Gets when one of the <see cref="DelayedBatches"/> is due, or null for a queued or failed batch.</summary>
    public DateTimeOffset? Due { get; private init; }

    public StreamFiles Files => StreamFiles.At(Root);

    public string Queued => $"{Root}/{Queue}/{Name}";

    /// <summary>Gets the path of the batch.</summary>
    public string Batch => this switch
    {
        { Due: { } due } => $"{DelayedBatches.DirectoryOf(Root, Queue, due)}/{Name}",
        { IsFailed: true } => Files.FailedPathOf(Queued),
        _ => Queued,
    };

    /// <summary>Gets the directory of the batch's records.</summary>
    public string Records => IsFailed ? Files.ReasonsOf(Queued) : Files.BlockagesOf(Queued);

    /// <summary>Determines, without allocating, whether a path is that of a queued batch.</summary>
    public static bool IsQueued(string path)
    {
        if (!DoozerPath.IsAtOrBelow(path, OrleansFiles.Streams) || path.AsSpan().Count('/') != 5)
        {
            return false;
        }

        return path.AsSpan(0, path.LastIndexOf('/')) is [.., '/', var digit] && IsQueueNumber(digit);
    }

    /// <summary>Returns null for every other file, such as the record of an implicit subscriber.</summary>
    public static StreamPath? TryParse(string path)
    {
        if (!DoozerPath.IsAtOrBelow(path, OrleansFiles.Streams))
        {
            return null;
        }

        // The parts are an empty one, the directory of all streams, the service, the provider, and at most five more.
        Span<Range> parts = stackalloc Range[10];
        var text = path.AsSpan();
        var count = text.Split(parts, '/');
        return count switch
        {
            6 => Create(path, parts, queueAt: 4, isFailed: false, isRecord: false),
            7 when text[parts[4]] is "failed" => Create(path, parts, queueAt: 5, isFailed: true, isRecord: false),
            7 when text[parts[4]] is DelayedBatches.DirectoryName => CreateDelayed(path, parts),
            8 when text[parts[4]] is "blocked" => Create(path, parts, queueAt: 5, isFailed: false, isRecord: true),
            9 when text[parts[4]] is "failed" && text[parts[5]] is "reasons" =>
                Create(path, parts, queueAt: 6, isFailed: true, isRecord: true),
            _ => null,
        };
    }

    private static bool IsQueueNumber(char digit) => digit - '0' is >= 0 and < StreamFiles.QueueCount;

    private static StreamPath? CreateDelayed(string path, ReadOnlySpan<Range> parts)
    {
        var directory = path.AsSpan(parts[5]);
        if (DelayedBatches.FindDue(directory) is not { } due || !IsQueueNumber(directory[^1]))
        {
            return null;
        }

        return new(path[..parts[3].End], directory[^1] - '0', path[parts[6]], IsFailed: false) { Due = due };
    }

    private static StreamPath? Create(string path, ReadOnlySpan<Range> parts, int queueAt, bool isFailed, bool isRecord)
    {
        if (path.AsSpan(parts[queueAt]) is not [var digit] || !IsQueueNumber(digit))
        {
            return null;
        }

        return new(path[..parts[3].End], digit - '0', path[parts[queueAt + 1]], isFailed, isRecord);
    }
}
