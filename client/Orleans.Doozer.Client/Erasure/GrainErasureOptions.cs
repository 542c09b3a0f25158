namespace Orleans.Doozer;

/// <summary>
/// Specifies what <c>EraseGrainAsync</c> does with a grain's streams. The package <c>Orleans.Doozer.Streaming</c> adds
/// <c>AddStream</c>, which lists a further stream as the grain's own.
/// </summary>
public sealed class GrainErasureOptions
{
    /// <summary>
    /// Gets or sets whether the erasure discards the scheduled, queued and failed events of the grain's streams, and ends its
    /// subscriptions. By default, it is refused while any of those exists. The grain's named timeouts end in either case.
    /// </summary>
    public bool DiscardEvents { get; set; }

    /// <summary>Gets the listed streams. Each is a <c>QualifiedStreamId</c>, whose package this one does not reference.</summary>
    internal List<object> Streams { get; } = [];
}
