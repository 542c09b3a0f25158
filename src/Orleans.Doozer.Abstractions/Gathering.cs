namespace Orleans.Doozer;

/// <summary>
/// Batches requests into calls, because a call costs about the same regardless of its size. A request is sent immediately if no
/// other is outstanding. Otherwise a batch is sent when it holds one eighth of all outstanding requests: clients that are
/// answered together send their next requests together, so small batches would keep all later ones small. A full batch is sent
/// immediately, and no request waits longer than <see cref="LongestWait"/>.
/// </summary>
/// <param name="mostRequests">The maximum number of requests in a batch.</param>
/// <param name="mostBytes">The size in bytes at which a batch is full. A larger request is sent alone.</param>
/// <param name="sizeOf">Returns the size of a request in bytes.</param>
/// <param name="send">Sends a batch. It must not block, and must ensure that <see cref="Answered"/> is called.</param>
/// <param name="time">Measures how long requests wait.</param>
/// <param name="isNear">Returns whether the receiver is in this process. Calls are then cheap, so batches do not wait.</param>
internal sealed class Gathering<T>(
    int mostRequests, long mostBytes, Func<T, int> sizeOf, Action<List<T>> send, TimeProvider time, Func<bool>? isNear = null)
    : IThreadPoolWorkItem
{
    /// <summary>The maximum time that a request waits for its batch to fill.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(20);

    // Waiting for a quarter of the outstanding requests instead lowers write throughput by up to a third.
    private const int Part = 8;
    private readonly Lock _lock = new();
    private readonly Queue<T> _waiting = new();
    private long _waitingBytes;
    private int _unanswered;        // Includes the queued requests.
    private uint _calls;
    private bool _isTimerSet;
    private bool _isLeaving;        // A thread pool work item is about to send the next batch.

    /// <summary>Sends a request, alone or with others.</summary>
    public void Add(T request)
    {
        lock (_lock)
        {
            _unanswered++;
            if (_unanswered > 1)
            {
                _waiting.Enqueue(request);
                _waitingBytes += sizeOf(request);
                SendWhenDue();
                return;
            }
        }

        send([request]);
    }

    /// <summary>Records that <paramref name="count"/> sent requests were answered or abandoned.</summary>
    public void Answered(int count)
    {
        lock (_lock)
        {
            _unanswered -= count;
            SendWhenDue();
        }
    }

    void IThreadPoolWorkItem.Execute() => send(Take());

    private void SendWhenDue()
    {
        if (_isLeaving || _waiting.Count == 0)
        {
            return;
        }

        var isFull = _waiting.Count >= mostRequests || _waitingBytes >= mostBytes;
        if (_waiting.Count * Part >= _unanswered || isFull || isNear?.Invoke() == true)
        {
            // Requests that arrive while the work item waits in the thread pool's queue join the batch.
            _isLeaving = true;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        else if (!_isTimerSet)
        {
            _isTimerSet = true;
            _ = SendLaterAsync(_calls);
        }
    }

    private async Task SendLaterAsync(uint calls)
    {
        await Task.Delay(LongestWait, time).ConfigureAwait(false);
        lock (_lock)
        {
            if (_isLeaving || _calls != calls)
            {
                return;
            }

            _isLeaving = true;
        }

        send(Take());
    }

    /// <summary>
    /// Dequeues the next batch. It is never empty, because only queued requests make a batch due and only one caller takes them.
    /// </summary>
    private List<T> Take()
    {
        var call = new List<T>();
        lock (_lock)
        {
            for (var bytes = 0L; call.Count < mostRequests && _waiting.TryPeek(out var next);)
            {
                var size = sizeOf(next);
                bytes += size;
                if (call.Count > 0 && bytes > mostBytes)
                {
                    break;
                }

                call.Add(_waiting.Dequeue());
                _waitingBytes -= size;
            }

            _calls++;
            _isTimerSet = _isLeaving = false;
            SendWhenDue();
        }

        return call;
    }
}
