namespace Orleans.Doozer.Streaming;

/// <summary>
/// Defines the paths of a provider: <c>/orleans-stream/SERVICE/PROVIDER/QUEUE/NAME</c> for a queued batch, and
/// <c>/orleans-stream/SERVICE/PROVIDER/failed/QUEUE/NAME</c> for a failed one.
/// </summary>
internal sealed class StreamFiles(string serviceId, string provider)
{
    /// <summary>The number of queues. It is fixed, because another number would strand files and reorder streams.</summary>
    public const int QueueCount = 8;

    // The nodes know this directory: they limit appends below it, and a rollback skips it.
    private const string Streams = "/orleans-stream";

    public string Root { get; } = $"{Streams}/{DoozerPath.Escape(serviceId)}/{DoozerPath.Escape(provider)}";

    public string Failed => $"{Root}/failed";

    public string QueueOf(int queue) => $"{Root}/{queue}";

    public string FailedOf(int queue) => $"{Failed}/{queue}";

    /// <summary>Returns the path to which a queued file moves if it fails.</summary>
    public string FailedPathOf(string queued) => Failed + queued[Root.Length..];
}
