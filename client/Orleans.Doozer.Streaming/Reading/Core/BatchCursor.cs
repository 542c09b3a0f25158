using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// A subscriber's position in its stream. It stays on a batch until that is delivered, or all attempts have failed.
/// </summary>
internal sealed class BatchCursor(BatchCache cache, StreamBatches stream, long start, int maxAttempts) : IQueueCacheCursor
{
    private CachedBatch? _current;
    private int _failures;

    /// <summary>Gets the index of the first batch that the subscriber still needs.</summary>
    public long Position { get; private set; } = start;

    public bool IsDisposed { get; private set; }

    // Orleans reports no success. It moves the cursor again without having recorded a failure.
    public bool MoveNext()
    {
        if (_current is not null)
        {
            Advance();
        }
        else if (_failures >= maxAttempts && !IsDisposed)
        {
            stream[Position].HasFailed = true;
            Advance();
        }

        if (IsDisposed || Position == stream.End)
        {
            return false;
        }

        _current = stream[Position];
        return true;
    }

    // Orleans also records a failure for a client that has left, and while its agent stops. It then does not move the cursor
    // again, so only that move gives up on a batch.
    public void RecordDeliveryFailure()
    {
        if (_current is null)
        {
            return;
        }

        _failures++;
        _current = null;
    }

    public IBatchContainer? GetCurrent(out Exception? exception)
    {
        exception = null;
        return _current?.Batch;
    }

    // The cursor sees new batches without a notification.
    public void Refresh(StreamSequenceToken token)
    {
    }

    public void Dispose()
    {
        if (IsDisposed)
        {
            return;
        }

        IsDisposed = true;
        _current = null;
        cache.Activate(stream);
    }

    private void Advance()
    {
        Position++;
        _current = null;
        _failures = 0;
    }
}
