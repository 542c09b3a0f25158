namespace Orleans.Doozer.Streaming;

/// <summary>
/// A subscriber's answer that no handler has received some events of a batch. Only an exception can carry it, because Orleans
/// defines the result of the call.
/// </summary>
[GenerateSerializer, Alias("doozer.UnhandledEvents")]
internal sealed class UnhandledEventsException(string message, bool hasHandler) : Exception(message)
{
    /// <summary>Gets whether the subscription has a handler, which takes another type.</summary>
    [Id(0)]
    public bool HasHandler { get; } = hasHandler;

    /// <summary>Gets the position of the first event that is still due, if the handler was replaced within the batch.</summary>
    [Id(1)]
    public int NextIndex { get; init; }
}
