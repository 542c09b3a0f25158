namespace Orleans.Doozer;

/// <summary>
/// Batches requests into calls, because a call costs about the same regardless of its size. A request is sent immediately if no
/// other is outstanding. Otherwise a batch is sent when it holds one eighth of all outstanding requests: clients that are
/// answered together send their next requests together, so small batches would keep all later ones small. A full batch is sent
/// immediately, and no request waits longer than <see cref="MaxWait"/>.
/// </summary>
/// <param name="maxRequests">The maximum number of requests in a batch.</param>
/// <param name="maxBytes">The size in bytes at which a batch is full. A larger request is sent alone.</param>
/// <param name="sizeOf">Returns the size of a request in bytes.</param>
/// <param name="send">
/// Sends a batch, in an empty execution context. It must not block, and must ensure that <see cref="Complete"/> is called.
/// </param>
/// <param name="time">Measures how long requests wait.</param>
/// <param name="isLocal">Returns whether the receiver is in this process. Calls are then cheap, so batches do not wait.</param>
internal sealed class RequestBatcher<T>(
    int maxRequests, long maxBytes, Func<T, int> sizeOf, Action<List<T>> send, TimeProvider time, Func<bool>? isLocal = null)
    : IThreadPoolWorkItem
{
    /// <summary>The maximum time that a request waits for its batch to fill.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

    // Waiting for a quarter of the outstanding requests instead lowers write throughput by up to a third.
    private const int BatchDivisor = 8;
    private readonly Lock _lock = new();
    private readonly Queue<T> _waiting = new();
    private long _waitingBytes;
    private int _outstanding;        // Includes the queued requests.
    private uint _calls;
    private bool _isTimerSet;
    private bool _isSendScheduled;        // A thread pool work item is about to send the next batch.

    /// <summary>Sends a request, alone or with others.</summary>
    public void Add(T request)
    {
        lock (_lock)
        {
            _outstanding++;
            if (_outstanding > 1)
            {
                _waiting.Enqueue(request);
                _waitingBytes += sizeOf(request);
                SendWhenDue();
                return;
            }
        }

        SendAlone(request);
    }

    /// <summary>Records that <paramref name="count"/> sent requests were answered or abandoned.</summary>
    public void Complete(int count)
    {
        lock (_lock)
        {
            _outstanding -= count;
            SendWhenDue();
        }
    }

    void IThreadPoolWorkItem.Execute() => send(TakeBatch());

    private void SendAlone(T request) => EmptyContext.Run(() => send([request]));

    private void SendWhenDue()
    {
        if (_isSendScheduled || _waiting.Count == 0)
        {
            return;
        }

        var isFull = _waiting.Count >= maxRequests || _waitingBytes >= maxBytes;
        if (_waiting.Count * BatchDivisor >= _outstanding || isFull || isLocal?.Invoke() == true)
        {
            // Requests that arrive while the work item waits in the thread pool's queue join the batch.
            _isSendScheduled = true;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        else if (!_isTimerSet)
        {
            _isTimerSet = true;
            _ = EmptyContext.Run(() => SendLaterAsync(_calls));
        }
    }

    private async Task SendLaterAsync(uint calls)
    {
        await Task.Delay(MaxWait, time).ConfigureAwait(false);
        lock (_lock)
        {
            if (_isSendScheduled || _calls != calls)
            {
                return;
            }

            _isSendScheduled = true;
        }

        send(TakeBatch());
    }

    /// <summary>
    /// Dequeues the next batch. It is never empty, because only queued requests make a batch due and only one caller takes them.
    /// </summary>
    private List<T> TakeBatch()
    {
        var call = new List<T>();
        lock (_lock)
        {
            for (var bytes = 0L; call.Count < maxRequests && _waiting.TryPeek(out var next);)
            {
                var size = sizeOf(next);
                bytes += size;
                if (call.Count > 0 && bytes > maxBytes)
                {
                    break;
                }

                call.Add(_waiting.Dequeue());
                _waitingBytes -= size;
            }

            _calls++;
            _isTimerSet = _isSendScheduled = false;
            SendWhenDue();
        }

        return call;
    }
}
