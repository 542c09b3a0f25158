using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// Pushes the small pages of one request to an Orleans client. Orleans does not report when a one-way call has left its queue, so
/// the pages' memory stays reserved until the stream's next request shows that they have arrived, or the stream closes.
/// </summary>
/// <param name="request">The request's number at the observer.</param>
/// <param name="observer">The client's observer.</param>
/// <param name="memory">The account of the pushed pages.</param>
/// <param name="leaving">Canceled when the silo leaves its cluster, and no longer answers the request.</param>
internal sealed class ObserverSink(long request, IPageObserver observer, MemoryAccount memory, CancellationToken leaving)
    : IDisposable
{
    public const int MaxPages = 32;
    private const int MessageBytes = 512;
    private readonly Lock _lock = new();
    private long _reservedBytes;
    private bool _isDisposed;

    /// <summary>Gets the number of pages that were pushed.</summary>
    public int Pushed { get; private set; }

    /// <inheritdoc cref="PageSink"/>
    public bool TrySend(WatchStreamReply page)
    {
        if (Pushed == MaxPages || leaving.IsCancellationRequested)
        {
            return false;
        }

        // A large page must be a reply, which waits for its share of the transfer budget.
        var bytes = page.Events.Sum(ChangeBuffer.BytesOf);
        if (bytes > MemoryBudget.SmallMessageBytes || !TryReserve(MessageBytes + bytes))
        {
            return false;
        }

        // A call filter of the application may reject the call. If the page was already sent, the client drops the duplicate.
        var call = observer.OnPage(request, page with { Pushed = Pushed });
        call.Ignore();
        if (call.IsFaulted)
        {
            return false;
        }

        Pushed++;
        return true;
    }

    /// <summary>Releases the memory of the pushed pages, and pushes no more.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            memory.Release(_reservedBytes);
            _reservedBytes = 0;
        }
    }

    private bool TryReserve(long bytes)
    {
        lock (_lock)
        {
            if (_isDisposed || !memory.TryReserve(bytes))
            {
                return false;
            }

            _reservedBytes += bytes;
            return true;
        }
    }
}
