using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Some changes of one watch.</summary>
/// <param name="Events">The changes, possibly none.</param>
/// <param name="CompleteThrough">The revision through which this page and the earlier ones contain whole transactions.</param>
internal readonly record struct WatchPage(DoozerEvent[] Events, Revision CompleteThrough)
{
    /// <summary>
    /// Returns the last end of a transaction that a reply covers. Older nodes report none, but a node's own revision always is
    /// one.
    /// </summary>
    public static Revision FindBoundary(ReadStatus status, Revision next, Revision reported) =>
        status.Revision < next ? Revision.Max(status.Revision, reported) : reported;
}
