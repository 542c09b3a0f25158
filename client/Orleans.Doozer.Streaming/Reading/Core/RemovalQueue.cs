namespace Orleans.Doozer.Streaming;

/// <summary>Groups finished files into transactions, and repeats those that did not succeed.</summary>
internal sealed class RemovalQueue
{
    private const int MaxInFlight = 16;

    // A full store can reject moves for a long time. They must not take the place of the deletions that make room.
    private const int MaxRetriesAtOnce = MaxInFlight / 2;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly List<string> _finished = [];
    private readonly Queue<Removal> _deletions = [];
    private readonly Queue<Removal> _moves = [];
    private readonly Queue<Removal> _retries = [];
    private readonly Queue<Removal> _dueRetries = [];
    private TimeSpan _retryAt;
    private int _inFlight;

    /// <summary>Adds a file to the deletions of the next sweep.</summary>
    public void Delete(string path) => _finished.Add(path);

    /// <summary>Adds a move, which is due at once because lanes wait for it.</summary>
    public void Add(Move move) => _moves.Enqueue(move);

    public void Sweep(TimeSpan now)
    {
        GroupDeletions();
        if (now < _retryAt)
        {
            return;
        }

        _retryAt = now + RetryInterval;
        while (_dueRetries.Count < MaxRetriesAtOnce && _retries.TryDequeue(out var removal))
        {
            _dueRetries.Enqueue(removal);
        }
    }

    /// <summary>Returns a removal to send now. The caller reports its result.</summary>
    public Removal? TakeDue()
    {
        if (_inFlight >= MaxInFlight)
        {
            return null;
        }

        if (_deletions.TryDequeue(out var removal) || _dueRetries.TryDequeue(out removal) || _moves.TryDequeue(out removal))
        {
            _inFlight++;
        }

        return removal;
    }

    /// <summary>Returns the deletions that are not in flight, because the reader stops.</summary>
    public List<Removal> TakeLastDeletions()
    {
        GroupDeletions();
        return [.. _deletions.Concat(_dueRetries).Concat(_retries).OfType<Deletion>()];
    }

    public void OnSucceeded() => _inFlight--;

    public void OnFailed(Removal removal)
    {
        _inFlight--;
        _retries.Enqueue(removal);
    }

    private void GroupDeletions()
    {
        foreach (var paths in _finished.Chunk(DoozerTransaction.MaxParts))
        {
            _deletions.Enqueue(new Deletion(paths));
        }

        _finished.Clear();
    }
}
