namespace Orleans.Doozer.Streaming;

/// <summary>
/// Decides which queued batches have a record that tells operators why their stream waits. Delivery never depends on a record, so
/// they are written one at a time, and a failed write is left to the next check.
/// </summary>
internal sealed class Blockages
{
    /// <summary>The most batches with a record. An outage can block all streams for the same reason.</summary>
    public const int MaxRecorded = 500;

    /// <summary>The time for which a subscriber must have had a batch. A brief failure costs no write.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    private readonly Dictionary<PendingBatch, IReadOnlyList<Failure>> _recorded = [];
    private readonly Queue<Blockage> _due = [];
    private bool _isWriting;

    public bool HasRecords => _recorded.Count > 0 || _isWriting;

    /// <summary>Makes the writes due that bring the records up to date.</summary>
    /// <param name="lanes">The lanes whose subscribers have had their first batch for the <see cref="Delay"/>.</param>
    public void Update(IEnumerable<Lane> lanes)
    {
        if (_isWriting || _due.Count > 0)
        {
            return;
        }

        // Deletions come first, because a full store rejects only the other writes.
        var blocked = lanes.ToLookup(static lane => lane.First!);
        foreach (var batch in _recorded.Keys.Where(batch => !blocked.Contains(batch)))
        {
            _due.Enqueue(new(batch, []));
        }

        var room = MaxRecorded - _recorded.Count;
        foreach (var group in blocked)
        {
            if (!_recorded.TryGetValue(group.Key, out var recorded) && room == 0)
            {
                continue;
            }

            if (recorded is null)
            {
                room--;
            }

            List<Failure> failures = [.. group.Select(static lane => lane.Trouble), .. group.Key.FindFailures()];
            if (recorded is null || !recorded.Select(EssenceOf).SequenceEqual(failures.Select(EssenceOf)))
            {
                _due.Enqueue(new(group.Key, failures));
            }
        }
    }

    public Blockage? TakeDue()
    {
        if (_isWriting || !_due.TryDequeue(out var blockage))
        {
            return null;
        }

        _isWriting = true;
        return blockage;
    }

    public void OnWritten(Blockage blockage, bool hasSucceeded)
    {
        _isWriting = false;
        if (!hasSucceeded)
        {
            _due.Clear();
        }
        else if (blockage.Failures.Count == 0)
        {
            _recorded.Remove(blockage.Batch);
        }
        else
        {
            _recorded[blockage.Batch] = blockage.Failures;
        }
    }

    // A message can differ in each call, by a time or an ID.
    private static (FailureCause, string?, int) EssenceOf(Failure failure) => (failure.Cause, failure.Subscriber, failure.Attempts);
}
