using Orleans.Serialization;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// The state of a queue's reader: what it reads next, what it holds, and which files it removes. It performs no I/O and takes the
/// time as an argument, so a simulation can drive it. It is not thread-safe.
/// </summary>
internal sealed class QueueState
{
    /// <summary>The amount of unfinished batches and pending removals at which reading pauses.</summary>
    public const int MaxPendingBytes = 4 << 20;

    /// <summary>The time between sweeps, during which finished batches accumulate for one transaction.</summary>
    public static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(100);

    private readonly ReadPosition _position = new();
    private readonly RemovalQueue _removals;
    private readonly BatchCache _cache;
    private readonly Serializer _serializer;
    private TimeSpan _sweepAt;

    public QueueState(StreamFiles files, int maxAttempts, Serializer serializer)
    {
        _removals = new(files);
        _cache = new(maxAttempts, _removals);
        _serializer = serializer;
    }

    public bool IsFull => PendingBytes >= MaxPendingBytes;

    /// <summary>Gets the estimated memory of all batches and removals.</summary>
    public long HeldBytes => PendingBytes + _cache.RecentBytes;

    public int StreamCount => _cache.StreamCount;

    /// <summary>Gets the time until which there is nothing to do, unless a file is appended.</summary>
    public TimeSpan WakeAt => PendingBytes > 0 ? _sweepAt : _position.RescanAt;

    private long PendingBytes => _cache.UnfinishedBytes + _removals.Bytes;

    public bool IsRescanDue(TimeSpan now) => now >= _position.RescanAt;

    public PageRequest BeginRead(TimeSpan now) => _position.Next(now);

    /// <summary>Caches the new batches of a page, and returns them. A file that is not a batch fails at once.</summary>
    public List<IBatchContainer> OnPage(DoozerPage page, TimeSpan now)
    {
        var batches = new List<IBatchContainer>();
        foreach (var file in _position.Accept(page, now))
        {
            if (BatchFile.TryRead(file, _serializer) is { } batch)
            {
                _cache.Add(file, batch);
                batches.Add(batch);
            }
            else
            {
                _removals.Add(file, Outcome.Failed, stream: null);
            }
        }

        return batches;
    }

    public void OnAppended(Revision revision) => _position.See(revision);

    public void OnReadFailed() => _position.Reset();

    public IQueueCacheCursor OpenCursor(StreamId stream, StreamSequenceToken? token) =>
        _cache.OpenCursor(stream, token?.SequenceNumber);

    /// <summary>
    /// Returns the removals to send. The agent must have opened the cursors for all pages, and not be stopping.
    /// </summary>
    public List<Removal> Sweep(TimeSpan now)
    {
        if (now < _sweepAt && !IsFull)
        {
            return [];
        }

        _sweepAt = now + SweepInterval;
        _cache.Sweep();
        return _removals.TakeDue(now);
    }

    /// <summary>Returns the last removals. All other files stay for the queue's next reader.</summary>
    public List<Removal> Stop()
    {
        _cache.SweepAtStop();
        return _removals.TakeAll();
    }

    public void OnRemoved(Removal removal, Revision revision)
    {
        _removals.OnSucceeded(removal);
        _position.OnRemoved(removal.Paths, revision);
    }

    public void OnRemovalFailed(Removal removal) => _removals.OnFailed(removal);
}
