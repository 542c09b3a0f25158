namespace Orleans.Doozer;

/// <summary>
/// Buffers the unread events of one watch of a <see cref="WatchMultiplexer"/>. If the reader falls too far behind, the
/// subscription is closed and the watch resumes from its position. A slow reader thus blocks no others and uses bounded memory.
/// </summary>
/// <param name="glob">The watched pattern.</param>
/// <param name="from">The first revision of interest.</param>
/// <param name="limit">The approximate maximum number of buffered events.</param>
/// <param name="progressInterval">The number of revisions between two reports of progress, or 0 for none.</param>
/// <remarks>The multiplexer's lock guards the properties. The event queue has its own lock.</remarks>
internal sealed class Subscription(Glob glob, Revision from, int limit, int progressInterval = 0)
{
    private const long BytesMax = 4 << 20;
    private readonly Lock _lock = new();
    private readonly Queue<DoozerEvent> _events = new();
    private TaskCompletionSource? _waiting;
    private long _bytes;
    private Revision _last;
    private Revision _completeThrough;
    private bool _isFilling;
    private bool _hasProgress;
    private bool _isClosed;

    /// <summary>Gets the watched pattern.</summary>
    public Glob Glob => glob;

    /// <summary>Gets or sets the number of the stream update that added its glob, or 0 if the stream already had it.</summary>
    public long UpdateNumber { get; set; }

    /// <summary>Gets or sets the first revision that has not been delivered.</summary>
    public Revision Next { get; set; } = from;

    /// <summary>Gets the revision at which the reader is woken even without an event.</summary>
    public Revision ProgressDue { get; private set; } = WatchTarget.FindProgressAfter(new(from.Value - 1), progressInterval);

    /// <summary>Gets or sets whether the reply that is being dispatched has an event for this subscription.</summary>
    public bool HasNewEvents { get; set; }

    /// <summary>Gets or sets the node that sent the latest events.</summary>
    public WatchNode? Source { get; set; }

    /// <summary>Gets whether the subscription is closed and accepts no more events.</summary>
    public bool IsClosed => Volatile.Read(ref _isClosed);

    /// <summary>Gets the error that closed the subscription, if any.</summary>
    public WatchRefusal? Refusal { get; private set; }

    /// <summary>Buffers a matching event. Returns false if the buffer is full or the subscription is closed.</summary>
    public bool TryEnqueue(DoozerEvent change)
    {
        lock (_lock)
        {
            // The changes of a revision stay together.
            if (_isClosed || (change.Revision != _last && (_events.Count >= limit || _bytes > BytesMax)))
            {
                return false;
            }

            _isFilling = true;
            _last = change.Revision;
            _events.Enqueue(change);
            _bytes += change.Value.Length + (change.Previous?.Value.Length ?? 0);
            return true;
        }
    }

    /// <summary>Releases the events of a reply to the reader, together with the reply's transaction boundary.</summary>
    public void Publish(Revision completeThrough)
    {
        lock (_lock)
        {
            _isFilling = false;
            _completeThrough = completeThrough;
        }

        Wake();
    }

    /// <summary>Gives the reader a page with the stream's progress, even if there is no event.</summary>
    public void PublishProgress(Revision completeThrough)
    {
        ProgressDue = WatchTarget.FindProgressAfter(completeThrough, progressInterval);
        lock (_lock)
        {
            _hasProgress = true;
            _completeThrough = completeThrough;
        }

        Wake();
    }

    /// <summary>Closes the subscription. Buffered events can still be read.</summary>
    public void Close(WatchRefusal? refusal = null)
    {
        lock (_lock)
        {
            _isFilling = false;
            _isClosed = true;
            Refusal = refusal;
        }

        Wake();
    }

    /// <summary>Waits for a page, or returns null once the subscription is closed and drained. Supports one reader.</summary>
    public async ValueTask<WatchPage?> ReadAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Task woken;
            lock (_lock)
            {
                if ((_events.Count > 0 || _hasProgress) && !_isFilling)
                {
                    DoozerEvent[] events = [.. _events];
                    _events.Clear();
                    _bytes = 0;
                    _hasProgress = false;
                    return new(events, _completeThrough);
                }

                if (_isClosed)
                {
                    return null;
                }

                TaskCompletionSource waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
                Volatile.Write(ref _waiting, waiting);
                woken = waiting.Task;
            }

            await woken.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private void Wake() => Interlocked.Exchange(ref _waiting, null)?.TrySetResult();
}

/// <summary>The rejection of a watch by one node or, if the node is null, a failure that is not specific to a node.</summary>
internal sealed record WatchRefusal(string? Node, DoozerErrorCode Error, string? Detail);
