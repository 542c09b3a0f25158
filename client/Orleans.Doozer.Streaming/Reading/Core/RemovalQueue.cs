namespace Orleans.Doozer.Streaming;

/// <summary>Groups finished files into transactions, and repeats those that did not succeed.</summary>
internal sealed class RemovalQueue(StreamFiles files)
{
    private const int MaxInFlight = 16;

    // A full store can reject moves for a long time. They must not take the place of the deletions that make room.
    private const int MaxRetriesAtOnce = MaxInFlight / 2;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly List<string> _delivered = [];
    private readonly Queue<Removal> _ready = [];
    private readonly Queue<Removal> _retries = [];
    private TimeSpan _retryAt;
    private int _inFlight;

    /// <summary>Gets the memory of all removals that have not succeeded.</summary>
    public long Bytes { get; private set; }

    public void Add(DoozerEntry file, Outcome outcome, StreamId? stream)
    {
        if (outcome == Outcome.Delivered)
        {
            _delivered.Add(file.Path);
            Bytes += BatchFile.CostOf(0);
            return;
        }

        // The move has no condition, because another owner or an earlier sweep may have deleted the file.
        var target = files.FailedPathOf(file.Path);
        var move = new DoozerTransaction([], [new(WriteKind.Delete, file.Path), new(WriteKind.Set, target, file.Value)], []);
        var bytes = BatchFile.CostOf(file.Value.Length);
        _ready.Enqueue(new(move, [file.Path], bytes) { FailedPath = target, Stream = stream });
        Bytes += bytes;
    }

    /// <summary>Returns the removals to send now. The caller reports the result of each.</summary>
    public List<Removal> TakeDue(TimeSpan now)
    {
        GroupDeletions();
        var due = new List<Removal>();
        if (now >= _retryAt)
        {
            _retryAt = now + RetryInterval;
            Take(_retries, MaxRetriesAtOnce, due);
        }

        Take(_ready, MaxInFlight, due);
        return due;
    }

    /// <summary>Returns all removals that are not in flight, because the reader stops.</summary>
    public List<Removal> TakeAll()
    {
        GroupDeletions();
        var due = new List<Removal>();
        Take(_retries, int.MaxValue, due);
        Take(_ready, int.MaxValue, due);
        return due;
    }

    public void OnSucceeded(Removal removal)
    {
        _inFlight--;
        Bytes -= removal.Bytes;
    }

    public void OnFailed(Removal removal)
    {
        _inFlight--;
        _retries.Enqueue(removal);
    }

    private void Take(Queue<Removal> source, int maxInFlight, List<Removal> due)
    {
        while (_inFlight < maxInFlight && source.TryDequeue(out var removal))
        {
            _inFlight++;
            due.Add(removal);
        }
    }

    private void GroupDeletions()
    {
        foreach (var paths in _delivered.Chunk(DoozerTransaction.MaxParts))
        {
            var deletions = Array.ConvertAll(paths, static path => new DoozerWrite(WriteKind.Delete, path));
            _ready.Enqueue(new(new([], deletions, []), paths, paths.Length * BatchFile.CostOf(0)));
        }

        _delivered.Clear();
    }
}
