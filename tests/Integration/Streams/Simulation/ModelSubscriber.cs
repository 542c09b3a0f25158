namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// A subscription, and the ledger of what it is owed. An event's number is the revision at which it was published.
/// </summary>
internal sealed class ModelSubscriber(StreamId stream)
{
    public StreamId Stream => stream;

    /// <summary>Gets the events since the subscription, except for those to which a documented exception has applied.</summary>
    public SortedSet<long> Owed { get; } = [];

    public List<long> Received { get; } = [];

    /// <summary>Gets the number of failed attempts of each event.</summary>
    public Dictionary<long, int> Failures { get; } = [];

    /// <summary>
    /// Gets the events that an agent read during this subscriber's handshake, and which only its cache may hold.
    /// </summary>
    public List<long> Unprotected { get; } = [];

    /// <summary>Applies the exception for a new subscriber whose queue moves before it has caught up.</summary>
    public void ExcuseUnprotected() => Owed.ExceptWith(Unprotected);
}
