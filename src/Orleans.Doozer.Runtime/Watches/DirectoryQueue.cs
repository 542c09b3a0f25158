namespace Orleans.Doozer.Runtime.Watches;

/// <summary>The outcome of offering a change to a directory.</summary>
internal enum OfferResult
{
    /// <summary>The directory needs no changes, so the next directory on the path gets this one.</summary>
    Skipped,

    /// <summary>The change will be sent after the outstanding batch.</summary>
    Queued,

    /// <summary>The directory was idle, so the caller must start its feed.</summary>
    First,
}

/// <summary>
/// The changes that wait for one directory, and its cursor. When the queue overflows or a batch is lost, only the cursor is kept,
/// and the directory catches up from the history.
/// </summary>
internal sealed class DirectoryQueue(CoverageWatermark coverage)
{
    public const int Capacity = 4096;
    private readonly Lock _lock = new();
    private readonly long _id = coverage.Register();
    private List<PathChange>? _changes;

    // The first revision that is not acknowledged, or null while the directory is idle.
    private Revision? _cursor;
    private Revision _last;
    private bool _hasGap;
    private bool _isClosed;

    /// <summary>Offers the next change of the directory's subtree. A duplicate is dropped.</summary>
    public OfferResult Offer(PathChange change, bool isWatched)
    {
        lock (_lock)
        {
            // Skipping a directory that still has changes to pass on would let this one overtake them.
            if (_isClosed || (_cursor is null && !isWatched))
            {
                return OfferResult.Skipped;
            }

            if (change.Revision <= _last)
            {
                return OfferResult.Queued;
            }

            _last = change.Revision;
            if (_hasGap || _changes?.Count >= Capacity)
            {
                (_changes, _hasGap) = (null, true);
            }
            else
            {
                (_changes ??= []).Add(change);
            }

            if (_cursor is not null)
            {
                return OfferResult.Queued;
            }

            MoveCursor(change.Revision);
            return OfferResult.First;
        }
    }

    /// <summary>Takes everything from the cursor on. The previous batch must have been acknowledged.</summary>
    public ChangeBatch Take()
    {
        lock (_lock)
        {
            var batch = new ChangeBatch(_cursor!.Value, _last, _changes);
            (_changes, _hasGap) = (null, false);
            return batch;
        }
    }

    /// <summary>Records how much of a batch was applied, and returns whether more is outstanding.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="applied">The last revision that was applied, or null if the call failed.</param>
    public bool Acknowledge(ChangeBatch batch, Revision? applied)
    {
        lock (_lock)
        {
            var next = applied?.Next ?? batch.From;
            if (next <= batch.Through)
            {
                (_changes, _hasGap) = (null, true);
            }

            MoveCursor(next <= _last ? next : null);
            return _cursor is not null;
        }
    }

    /// <summary>Refuses all further changes, or returns false if some are outstanding.</summary>
    public bool TryClose()
    {
        lock (_lock)
        {
            return _isClosed = _cursor is null;
        }
    }

    private void MoveCursor(Revision? cursor)
    {
        coverage.Move(_id, _cursor, cursor);
        _cursor = cursor;
    }
}
