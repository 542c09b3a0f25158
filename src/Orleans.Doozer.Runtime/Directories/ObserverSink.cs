using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// Pushes the small pages of one request to an Orleans client. Orleans does not report when a one-way call has left its queue, so
/// the pages' memory stays reserved until the stream's next request shows that they have arrived, or the stream closes.
/// </summary>
internal sealed class ObserverSink(Guid stream, IPageObserver observer, MemoryAccount memory) : IDisposable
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
        // A large page must be a reply, which waits for its share of the transfer budget.
        var bytes = page.Events.Sum(ChangeBuffer.BytesOf);
        if (Pushed == MaxPages || bytes > TransferBudget.SmallBytes || !TryReserve(MessageBytes + bytes))
        {
            return false;
        }

        observer.OnPage(stream, page with { Pushed = Pushed }).Ignore();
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
