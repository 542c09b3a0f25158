using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides when a leader starts its next batch. A batch costs about the same with one command as with a hundred, so it pays to
/// wait for more. However, while one batch is being written to disk, the CPUs are free for another. The rules are:
/// <list type="bullet">
/// <item>The clients of an applied batch send their next writes within about twice the batch's duration, since clients of other
/// nodes have a longer route. The next batch waits for most of them, but no longer than that. If they do not return, the leader
/// skips the wait for a growing number of batches, until clients return in time.</item>
/// <item>A batch starts while others are in flight if it holds at least half as many commands.</item>
/// <item>On a slow network, small batches also start when <see cref="Overlap"/> allows it.</item>
/// </list>
/// A single client never waits.
/// </summary>
internal sealed class BatchPacer
{
    private const long MaxWaitMs = 10;
    private const int MaxBatchesWithoutWait = 31;

    private readonly Queue<(Slot Slot, int Commands, int Bytes, long BeganMs)> _inFlight = new();
    private int _commandsInFlight;
    private long _bytesInFlight;
    private long _newestMs;

    // The commands of the batches that were applied since the last one began.
    private int _answered;
    private int _expected;

    // When clients do not return, the wait is skipped for the next 1, 3, 7, ... batches.
    private int _batchesWithoutWait;
    private int _batchesLeft;

    /// <summary>Gets the deadline for the next batch, or null if no clients are expected.</summary>
    public long? DueMs { get; private set; }

    /// <summary>Records that a batch was proposed.</summary>
    public void OnProposed(Slot slot, int commands, long nowMs, int bytes = 0)
    {
        if (DueMs is { } dueMs)
        {
            var timedOut = commands < _expected && nowMs >= dueMs;
            _batchesLeft = _batchesWithoutWait = timedOut ? Math.Min((2 * _batchesWithoutWait) + 1, MaxBatchesWithoutWait) : 0;
        }

        _inFlight.Enqueue((slot, commands, bytes, nowMs));
        _commandsInFlight += commands;
        _bytesInFlight += bytes;
        _newestMs = nowMs;
        (_answered, _expected, DueMs) = (0, 0, null);
    }

    /// <summary>
    /// Records that all slots up to <paramref name="slot"/> are applied, including any that other leaders decided, so their
    /// clients are about to get replies. <paramref name="waiting"/> is the number of commands already queued.
    /// </summary>
    public void OnApplied(Slot slot, int waiting, long nowMs)
    {
        while (_inFlight.TryPeek(out var batch) && batch.Slot <= slot)
        {
            _inFlight.Dequeue();
            _commandsInFlight -= batch.Commands;
            _bytesInFlight -= batch.Bytes;
            if (_batchesLeft > 0)
            {
                _batchesLeft--;
                continue;
            }

            _answered += batch.Commands;

            // Waiting for 50% lowers throughput, and waiting for 87.5% does not raise it.
            _expected = (int)((_answered + (long)waiting) * 3 / 4);
            DueMs = Math.Min(DueMs ?? long.MaxValue, nowMs + Math.Min(2 * (nowMs - batch.BeganMs), MaxWaitMs));
        }
    }

    /// <summary>Discards the batches in flight, because this node lost leadership and will not learn their results.</summary>
    public void Reset()
    {
        _inFlight.Clear();
        (_commandsInFlight, _bytesInFlight, _answered, _expected, DueMs) = (0, 0, 0, 0, null);
        (_batchesWithoutWait, _batchesLeft) = (0, 0);
    }

    /// <summary>Returns when a batch may start regardless of the other rules, or null if not before one is applied.</summary>
    /// <param name="batchBytes">The size of a full batch. Beyond it, overlapping would need memory that has no budget.</param>
    public long? NextOverlapMs(int batchBytes) => _inFlight.TryPeek(out var oldest) && _bytesInFlight < batchBytes
        ? Overlap.NextStartMs(_inFlight.Count, oldest.BeganMs, _newestMs)
        : null;

    /// <summary>Whether the next batch begins now.</summary>
    public bool IsDue(int waiting, long nowMs) =>
        DueMs is { } dueMs ? waiting >= _expected || nowMs >= dueMs : waiting >= _commandsInFlight / 2;
}
