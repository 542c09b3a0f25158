namespace Orleans.Doozer.Runtime.Directories;

/// <summary>What a subscriber must send next: the changes that its directories delivered, or a range of the history.</summary>
/// <param name="Events">The delivered changes.</param>
/// <param name="Next">The revision after the delivered changes or the range.</param>
/// <param name="Woken">Completes when there may be more.</param>
internal readonly record struct Delivery(DoozerEvent[] Events, Revision Next, Task Woken)
{
    /// <summary>Gets the first revision to read from the history, or null if the subscriber has kept up.</summary>
    public Revision? HistoryFrom { get; init; }

    /// <summary>Gets the path of an unreachable directory that holds the subscriber back, if there is one.</summary>
    public string? Unreachable { get; init; }

    /// <summary>Gets whether further changes were delivered, beyond the limit or ahead of a slower directory.</summary>
    public bool HasMore { get; init; }
}

/// <summary>
/// The cursor of one long poll, stream or observer. It merges the changes that its directories deliver into log order. A
/// subscriber that resumes, or whose buffer overflows, reads the history until it has caught up.
/// </summary>
/// <param name="next">The first revision of interest.</param>
/// <param name="memory">The account of the buffers.</param>
internal sealed class Subscriber(Revision next, MemoryAccount memory)
{
    private readonly Lock _lock = new();
    private Revision _next = next;

    // At most one of the two is set.
    private ChangeBuffer? _buffer;
    private (Revision From, Revision Through)? _missed;
    private TaskCompletionSource? _woken;
    private WatchedDirectory? _awaited;
    private bool _isClosed;

    /// <summary>Gets or sets whose limits apply. It must not change after the first subscription.</summary>
    public WatchOwner Owner { get; set; }

    /// <summary>
    /// Gets or sets the function that sends the delivered changes without waking the subscriber, and returns whether it has sent
    /// them all. Its caller must hold no lock.
    /// </summary>
    public Func<bool>? TryPush { get; set; }

    /// <summary>Gets the patterns of the subscriptions. The tree's lock guards them.</summary>
    public SortedSet<string> Patterns { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets the first revision that the subscriber needs from the history, or null if it has kept up.</summary>
    public Revision? FirstMissed
    {
        get
        {
            lock (_lock)
            {
                return _missed?.From;
            }
        }
    }

    private Revision? FirstPending => _buffer?.Changes is [var first, ..] ? first.Revision : _missed?.From;

    /// <summary>Adds a matching change. A duplicate is dropped. The caller wakes the subscriber after its batch.</summary>
    public void Deliver(DoozerEvent change)
    {
        lock (_lock)
        {
            if (_isClosed || change.Revision < _next)
            {
                return;
            }

            if (_missed is null)
            {
                _buffer ??= new(memory);
                if (_buffer.TryAdd(change))
                {
                    return;
                }
            }

            FallBehind(change.Revision, change.Revision);
        }
    }

    /// <summary>Reports revisions that no directory will deliver. Those that were already sent are ignored.</summary>
    public void Miss(Revision from, Revision through)
    {
        lock (_lock)
        {
            if (through >= _next)
            {
                FallBehind(Revision.Max(from, _next), through);
                Signal();
            }
        }
    }

    /// <summary>
    /// Prepares for a glob that starts at a revision. Its directory delivers only the changes after the routed ones.
    /// </summary>
    /// <param name="from">The first revision of interest.</param>
    /// <param name="reached">The revision that the directories of the other globs have reached.</param>
    /// <param name="routed">The last revision that the replica has passed on.</param>
    public void Resume(Revision from, Revision reached, Revision routed)
    {
        lock (_lock)
        {
            SkipTo(reached);

            // A reply's cursor holds for all globs, so the new one also applies to the revisions that are still to be sent.
            var first = from < _next ? from : _next;
            var through = Revision.Max(routed, new(_next.Value - 1));
            if (first <= through)
            {
                _next = first;
                FallBehind(first, through);
                Signal();
            }
        }
    }

    /// <summary>Takes back the part of a range of the history that was not read.</summary>
    public void Rewind(Revision from) => Resume(from, reached: default, routed: default);

    /// <summary>Drops all changes up to a revision, because the subscriber has received the files of that revision.</summary>
    public void StartAfter(Revision revision)
    {
        lock (_lock)
        {
            _next = Revision.Max(_next, revision.Next);
            _buffer?.Take(ChangeBuffer.IndexOf(_buffer.Changes, _next));
            if (_missed is var (from, through))
            {
                _missed = through < _next ? null : (Revision.Max(from, _next), through);
            }
        }
    }

    /// <summary>Returns what must be sent next, and moves the cursor past it. The caller holds the tree's lock.</summary>
    public Delivery Take(Progress progress, int limit)
    {
        lock (_lock)
        {
            SkipTo(progress.Revision);
            _woken ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_missed is var (_, through))
            {
                var from = _next;
                (_next, _missed) = (through.Next, null);
                return new([], _next, _woken.Task) { HistoryFrom = from };
            }

            var events = _buffer?.Take(CountSendable(_buffer.Changes, progress.Revision, limit)) ?? [];
            SkipTo(progress.Revision);
            if (FirstPending is null)
            {
                // An empty list would keep the capacity of the largest burst.
                _buffer = null;
            }

            WaitFor(_buffer is null ? null : progress.Slowest);
            return new(events, _next, _woken.Task)
            {
                Unreachable = progress.Slowest is { IsUnreachable: true } slowest ? slowest.Path : null,
                HasMore = _buffer is not null,
            };
        }
    }

    /// <summary>
    /// Asks a directory for a wake-up after its batch, instead of the previous one. The caller holds the tree's lock.
    /// </summary>
    public void WaitFor(WatchedDirectory? directory)
    {
        _awaited?.Waiters?.Remove(this);
        _awaited = directory;
        if (directory is not null)
        {
            directory.Waiters ??= [];
            directory.Waiters.Add(this);
        }
    }

    public void Wake()
    {
        lock (_lock)
        {
            Signal();
        }
    }

    /// <summary>Releases the buffer. A grain can deliver more changes until it has updated its index.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            _buffer?.Release();
            _buffer = null;
            Signal();
        }
    }

    private static int CountSendable(List<DoozerEvent> changes, Revision reached, int limit)
    {
        var available = Math.Min(limit, ChangeBuffer.IndexOf(changes, reached.Next));
        var count = 0;
        for (long bytes = 0; count < available && bytes <= HistoryRange.MaxBytes; count++)
        {
            bytes += ChangeBuffer.ValueBytesOf(changes[count]);
        }

        return count;
    }

    /// <summary>Moves the cursor over the revisions that all directories have applied without a match.</summary>
    private void SkipTo(Revision reached)
    {
        var end = FirstPending is { } pending && pending <= reached ? pending : reached.Next;
        _next = Revision.Max(_next, end);
    }

    private void FallBehind(Revision from, Revision through)
    {
        if (_buffer?.Changes is [var first, ..] changes)
        {
            _missed = (first.Revision, changes[^1].Revision);
        }

        _buffer?.Release();
        _buffer = null;
        var known = _missed ?? (from, through);
        _missed = (from < known.From ? from : known.From, Revision.Max(through, known.Through));
    }

    private void Signal()
    {
        _woken?.SetResult();
        _woken = null;
    }
}
