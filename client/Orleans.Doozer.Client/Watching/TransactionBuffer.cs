namespace Orleans.Doozer;

/// <summary>Holds back the changes of a transaction until a page shows that it is complete.</summary>
internal sealed class TransactionBuffer
{
    private const long MaxBytes = 8 << 20;
    private const int EventBytes = 256;
    private readonly Queue<DoozerEvent> _held = new();
    private long _bytes;

    /// <summary>Gets whether too much is held back. The expiry of a lease can delete any number of files.</summary>
    public bool IsFull => _bytes > MaxBytes;

    /// <summary>Adds a page, and returns the changes of the transactions that it completes.</summary>
    public List<DoozerEvent> Add(WatchPage page)
    {
        foreach (var change in page.Events)
        {
            _held.Enqueue(change);
            _bytes += SizeOf(change);
        }

        List<DoozerEvent> complete = [];
        while (_held.TryPeek(out var change) && change.Revision <= page.CompleteThrough)
        {
            complete.Add(_held.Dequeue());
            _bytes -= SizeOf(change);
        }

        return complete;
    }

    private static long SizeOf(DoozerEvent change) => EventBytes + change.Value.Length + (change.Previous?.Value.Length ?? 0);
}
