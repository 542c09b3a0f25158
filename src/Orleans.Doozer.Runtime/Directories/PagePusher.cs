using System.Diagnostics.CodeAnalysis;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// Queues a page for a client whose request stays pending. It must not block, because a directory grain's turn calls it.
/// </summary>
/// <returns>False if the connection cannot take the page now. The request offers it again, or completes with it.</returns>
internal delegate bool PageSink(WatchStreamReply page);

/// <summary>What a stream must send next, and the number of the latest change to its globs at that moment.</summary>
internal readonly record struct StreamDelivery(Delivery Delivery, long Changes);

/// <summary>
/// The right to take and send the pages of one request. The request lends it while it waits, and a directory grain borrows it
/// for one page. Pages therefore leave in order, although no lock is held while one is sent.
/// </summary>
/// <param name="sink">Sends a page.</param>
/// <param name="limit">The maximum number of changes in a page.</param>
[SuppressMessage("Design", "CA1001", Justification = "A grain may still try to borrow it; the semaphore holds only memory.")]
internal sealed class PagePusher(PageSink sink, int limit)
{
    private readonly SemaphoreSlim _lent = new(0);

    public PageSink Sink => sink;

    public int Limit => limit;

    /// <summary>
    /// Gets or sets what a borrower has taken from the stream but has not sent. The request must handle it first.
    /// </summary>
    public StreamDelivery? Unsent { get; set; }

    /// <summary>Lends the right, or returns it after <see cref="TryBorrow"/>.</summary>
    public void Release() => _lent.Release();

    /// <summary>Takes the right back for the request, after a borrower has returned it.</summary>
    public Task ReclaimAsync() => _lent.WaitAsync(CancellationToken.None);

    /// <summary>Borrows the right if it is free.</summary>
    public bool TryBorrow() => _lent.Wait(0, CancellationToken.None);

    public StreamDelivery? TakeUnsent()
    {
        var unsent = Unsent;
        Unsent = null;
        return unsent;
    }
}
