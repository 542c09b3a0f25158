namespace Orleans.Doozer.Streaming;

/// <summary>When a batch enters its queue: at once, after a delay, or at an instant.</summary>
internal readonly record struct BatchTime(TimeSpan? Delay = null, DateTimeOffset? Instant = null)
{
    public bool IsScheduled => Delay is not null || Instant is not null;

    /// <summary>Returns the due time, or null for a batch that is not scheduled. Only a delay needs the store's time.</summary>
    public DateTimeOffset? DueAt(DateTimeOffset now) => Instant ?? now + Delay;
}

/// <summary>A serialized batch that is not published yet.</summary>
/// <param name="Provider">Its provider.</param>
/// <param name="Queue">The number of its queue.</param>
/// <param name="Plain">Its file, before any encryption.</param>
/// <param name="Cause">The path of the batch whose handler publishes it, or null.</param>
internal readonly record struct OutgoingBatch(StreamAdapter Provider, int Queue, byte[] Plain, string? Cause)
{
    public BatchTime Time { get; init; }

    /// <summary>Gets the name of the timeout, if the batch is one.</summary>
    public string? Name { get; init; }

    /// <summary>Returns the directory to which the batch is appended.</summary>
    public string DirectoryAt(DateTimeOffset now)
    {
        var files = Provider.Store.Files;
        return Time.DueAt(now) is { } due ? DelayedBatches.DirectoryOf(files.Root, Queue, due) : files.QueueOf(Queue);
    }
}
