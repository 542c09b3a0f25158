using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>The matching changes from a revision on.</summary>
/// <param name="Changes">The changes in order, including those of kind <see cref="DoozerEventKind.Purged"/>.</param>
/// <param name="Last">The last revision that the page covers.</param>
/// <param name="Needed">
/// The revision that a reader must reach before its files are a state of the store. It is after <paramref name="Last"/> if the
/// page ends inside a transaction, or if a later page may have the successor of a purged value.
/// </param>
internal readonly record struct ChangePage(IReadOnlyList<DoozerEvent> Changes, Revision Last, Revision Needed)
{
    public static ChangePage Of(WatchReply reply)
    {
        var last = new Revision(reply.Next.Value - 1);
        if (Array.Exists(reply.Events, static change => change.Kind == DoozerEventKind.Purged))
        {
            // A node reports a value as purged only if its state has already replaced or deleted it.
            return new(reply.Events, last, reply.Status.Revision);
        }

        return new(reply.Events, last, reply.CompleteThrough < last ? reply.Next : last);
    }
}
