namespace Orleans.Doozer.Streaming;

/// <summary>A serialized batch that is not published yet.</summary>
/// <param name="Provider">Its provider.</param>
/// <param name="Queue">The number of its queue.</param>
/// <param name="Plain">Its file, before any encryption.</param>
/// <param name="Cause">The path of the batch whose handler publishes it, or null.</param>
internal readonly record struct OutgoingBatch(StreamAdapter Provider, int Queue, byte[] Plain, string? Cause)
{
    /// <summary>Gets how long the batch waits before it enters its queue.</summary>
    public TimeSpan Delay { get; init; }

    public bool IsDelayed => Delay > TimeSpan.Zero;

    /// <summary>Returns the directory to which the batch is appended. Only a delayed one needs the store's time.</summary>
    public string DirectoryAt(DateTimeOffset now)
    {
        var files = Provider.Store.Files;
        return IsDelayed ? DelayedBatches.DirectoryOf(files.Root, Queue, now + Delay) : files.QueueOf(Queue);
    }
}
