namespace Orleans.Doozer.Streaming;

/// <summary>
/// The state of a queue's reader: what it reads next, whom it calls, and which files it removes. It performs no I/O and takes the
/// time as an argument, so a simulation can drive it. After each input, the reader starts all work that is due, and later reports
/// the result of each lookup, call and removal. It is not thread-safe.
/// </summary>
internal sealed class QueueState
{
    /// <summary>The memory of unfinished batches and their streams, without the contents, at which reading pauses.</summary>
    public const int MaxIndexBytes = 16 << 20;

    /// <summary>The time between sweeps, during which finished batches accumulate for one transaction.</summary>
    public static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(100);

    // A check visits every lane and cached batch, which is too slow for each sweep.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly ReadPosition _position = new();
    private readonly RemovalQueue _removals = new();
    private readonly BatchCache _cache = new();
    private readonly Blockages _blockages = new();
    private readonly Queue<Drop> _drops = [];
    private readonly Dispatcher _dispatcher;
    private readonly BatchDecoder _decoder;
    private readonly KeyWait _keyWait;
    private int _files;
    private TimeSpan _checkAt;

    public QueueState(RetryPolicy policy, BatchDecoder decoder)
    {
        _dispatcher = new(policy, _cache, Settle);
        _decoder = decoder;
        _keyWait = new(policy);
    }

    public bool IsFull => _cache.IsFull || IndexBytes >= MaxIndexBytes;

    /// <summary>Gets whether a file that was read is still queued or has a record. Only then does the state need sweeps.</summary>
    public bool IsBusy => _files > 0 || _blockages.HasRecords;

    public long CachedBytes => _cache.CachedBytes;

    public long IndexBytes => ((long)_files * BatchFile.CostOf(0)) + _dispatcher.StreamBytes;

    /// <summary>Gets the time at which the queue must be read, even if no file is appended.</summary>
    public TimeSpan RescanAt => _position.RescanAt;

    public PageRequest BeginRead(TimeSpan now) => _position.Next(now);

    /// <summary>Accepts the new files of a page. One that is not a batch fails at once.</summary>
    /// <returns>The file at which the page ends early because its encryption key is missing, or null.</returns>
    public DoozerEntry? OnPage(DoozerPage page, TimeSpan now)
    {
        var locked = Array.FindIndex(page.Entries, _decoder.LacksKey);
        if (locked < 0 || !_keyWait.Continues(now))
        {
            Accept(page, now);
            return null;
        }

        Accept(page with { Entries = page.Entries[..locked] }, now);
        return page.Entries[locked];
    }

    public void OnAppended(Revision revision) => _position.See(revision);

    public void OnReadFailed() => _position.Reset();

    /// <summary>Makes the work due that has waited for time to pass.</summary>
    public void Sweep(TimeSpan now)
    {
        _cache.ReleaseAllIfStalled(now);
        _dispatcher.CanWait = IndexBytes < MaxIndexBytes;
        _dispatcher.Sweep(now);
        _removals.Sweep(now);
        if (now >= _checkAt)
        {
            _checkAt = now + CheckInterval;
            _cache.ReleaseOld(now);
            _blockages.Update(_dispatcher.Lanes.Where(lane => lane.IsStuckFor(Blockages.Delay, now)));
        }
    }

    /// <summary>Returns the next work to start, or null.</summary>
    public Work? TakeDue(TimeSpan now)
    {
        if ((_dispatcher.TakeDue(now) ?? (Work?)_removals.TakeDue() ?? _blockages.TakeDue()) is { } work)
        {
            return work;
        }

        return _drops.TryDequeue(out var drop) ? drop : null;
    }

    /// <summary>Returns the last work of a reader that stops. All other files stay for the queue's next reader.</summary>
    public List<Work> Stop() => [.. _removals.TakeLastDeletions(), .. _drops];

    public void OnFoundImplicit(Lookup lookup, IReadOnlyList<Subscription> subscriptions) =>
        _dispatcher.OnFoundImplicit(lookup, subscriptions);

    public void OnFound(Lookup lookup, IReadOnlyList<Subscription> subscriptions) => _dispatcher.OnFound(lookup, subscriptions);

    public void OnLookupFailed(Lookup lookup, TimeSpan now) => _dispatcher.OnLookupFailed(lookup, now);

    public void OnAnswered(Call call, Answer answer, TimeSpan now) => _dispatcher.OnAnswered(call, answer, now);

    /// <summary>Records that a removal is durable.</summary>
    /// <param name="removal">The removal.</param>
    /// <param name="revision">Its revision, or null if the file of a move had already left the queue.</param>
    public void OnRemoved(Removal removal, Revision? revision)
    {
        _removals.OnSucceeded();
        _files -= removal.Paths.Count;
        if (revision is { } known)
        {
            _position.OnRemoved(removal.Paths, known);
        }
        else
        {
            _position.OnMissing(removal.Paths[0]);
        }

        if (removal is Move { Batch: { } batch })
        {
            _blockages.OnMoved(batch);
            _dispatcher.Unblock(batch);
        }
    }

    public void OnRemovalFailed(Removal removal, Exception? cause = null)
    {
        _removals.OnFailed(removal);
        if (removal is Move { Batch: { } batch } && cause is DoozerException { IsFull: true })
        {
            _blockages.OnMoveRefused(batch, cause.Message);
        }
    }

    public void OnWritten(Blockage blockage, bool hasSucceeded) => _blockages.OnWritten(blockage, hasSucceeded);

    private void Accept(DoozerPage page, TimeSpan now)
    {
        foreach (var file in _position.Accept(page, now))
        {
            _files++;
            if (_decoder.TryRead(file, out var content, out var problem))
            {
                var batch = new PendingBatch(file, content, now);
                _cache.Add(batch);
                _dispatcher.Add(batch, page.Revision);
            }
            else
            {
                _removals.Add(new(file.Path, Batch: null, [new(FailureCause.Unreadable, problem)]));
            }
        }
    }

    private void Settle(PendingBatch batch)
    {
        if (batch.IsMissing)
        {
            // A deletion could hit a failed batch that an operator has put back under the same name.
            _files--;
            _position.OnMissing(batch.Path);
        }
        else if (batch.FindFailures() is { Count: > 0 } failures)
        {
            _removals.Add(new(batch.Path, batch, failures));
            return;
        }
        else
        {
            _removals.Delete(batch.Path);
            if (!batch.WasHandled)
            {
                _drops.Enqueue(new(batch.Stream));
            }
        }

        _dispatcher.Unblock(batch);
    }
}
