using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Reads every change that a reader can still get. The nodes' histories start at different revisions.</summary>
internal sealed class RetainedHistory(DoozerClientOptions options, NodePicker nodes)
{
    /// <summary>Passes on the matching changes up to a revision, and possibly later ones, in no particular order.</summary>
    /// <returns>False if a node has not answered for all of its history, or if the receiver has rejected a change.</returns>
    public async Task<bool> TryReadAsync(
        string glob, Revision through, Predicate<DoozerEvent> accept, CancellationToken cancellationToken)
    {
        var request = new WatchRequest(glob, new(1), TimeSpan.Zero, options.PageSize) { IncludesPurged = true };

        // The changes from this revision on have been read.
        var end = through.Next;
        foreach (var node in await nodes.ListAsync(cancellationToken).ConfigureAwait(false))
        {
            if (await FindStartAsync(node, request, end, cancellationToken).ConfigureAwait(false) is not var (start, page))
            {
                return false;
            }

            for (var from = start; from < end;)
            {
                page ??= await PollAsync(node, request, from, cancellationToken).ConfigureAwait(false);
                if (page is not { Status.Error: DoozerErrorCode.None } || page.Next <= from || !Array.TrueForAll(page.Events, accept))
                {
                    return false;
                }

                from = page.Next;
                page = null;
            }

            end = start;
        }

        return true;
    }

    /// <summary>
    /// Bisects for a node's first revision before an end. The history's start advances with each write, so the page that has
    /// shown it is returned too.
    /// </summary>
    /// <returns>The end if the node has no earlier revision, or null if it does not answer.</returns>
    private static async Task<(Revision Start, WatchReply? Page)?> FindStartAsync(
        WatchNode node, WatchRequest request, Revision end, CancellationToken cancellationToken)
    {
        (Revision Start, WatchReply? Page) found = (end, null);
        long missing = 0;
        for (long probe = 1; probe < found.Start.Value; probe = missing + ((found.Start.Value - missing + 1) / 2))
        {
            var reply = await PollAsync(node, request, new(probe), cancellationToken).ConfigureAwait(false);
            switch (reply?.Status.Error)
            {
                case DoozerErrorCode.None:
                    found = (new(probe), reply);
                    break;
                case DoozerErrorCode.TooLate:
                    missing = probe;
                    break;
                default:
                    return null;
            }
        }

        return found;
    }

    private static Task<WatchReply?> PollAsync(
        WatchNode node, WatchRequest request, Revision from, CancellationToken cancellationToken) =>
        Watches.PollOnceAsync(node, request with { From = from }, cancellationToken);
}
