namespace Orleans.Doozer.Streaming;

/// <summary>
/// Decides which queued batches have a record that tells operators why their stream waits. Delivery never depends on a record, so
/// they are written one at a time, and a failed write is left to the next check.
/// </summary>
internal sealed class Blockages
{
    /// <summary>
    /// The most batches with a record for each class of subscriber. One bug can block all of its streams, and a record is larger
    /// than most batches.
    /// </summary>
    public const int MaxRecorded = 16;

    /// <summary>The time for which a subscriber must have had a batch. A brief failure costs no write.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    private readonly Dictionary<PendingBatch, IReadOnlyList<Failure>> _recorded = [];
    private readonly Dictionary<PendingBatch, Failure> _refusedMoves = [];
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
        var byRoom = lanes.ToLookup(static lane => lane.LacksRoom);
        var blocked = byRoom[false].ToLookup(static lane => lane.First!);
        var cramped = ChooseForRoom(byRoom[true]);
        foreach (var batch in _recorded.Keys.Where(batch => !blocked.Contains(batch) && batch != cramped?.Batch))
        {
            _due.Enqueue(new(batch, []));
        }

        if (cramped is not null && !HasRoomRecord(cramped))
        {
            _due.Enqueue(cramped);
        }

        // The batches that have a record keep their places.
        var recordable = blocked.Where(group => group.Key != cramped?.Batch)
            .OrderByDescending(group => _recorded.ContainsKey(group.Key))
            .GroupBy(static group => group.First().Subscription.Subscriber.Type)
            .SelectMany(groups => groups.Where((group, index) => index < MaxRecorded || _recorded.ContainsKey(group.Key)));
        foreach (var group in recordable)
        {
            var recorded = _recorded.GetValueOrDefault(group.Key);
            List<Failure> failures = [.. group.Select(static lane => lane.Trouble), .. group.Key.FindFailures()];
            if (recorded is null || !recorded.Select(EssenceOf).SequenceEqual(failures.Select(EssenceOf)))
            {
                _due.Enqueue(new(group.Key, failures));
            }
        }
    }

    /// <summary>Notes that a failed batch blocks its stream, because the store has no room for its move.</summary>
    public void OnMoveRefused(PendingBatch batch, string refusal) =>
        _refusedMoves[batch] = new(FailureCause.NoRoom, Failure.Shorten($"the batch cannot move to 'failed': {refusal}"));

    public void OnMoved(PendingBatch batch) => _refusedMoves.Remove(batch);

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

    // One record names a lack of room for the whole queue. It is admitted above the ceiling of marks, whose room more would take.
    private Blockage? ChooseForRoom(IEnumerable<Lane> lanes)
    {
        var waits = lanes.Select(static lane => new Blockage(lane.First!, [lane.Trouble]))
            .Concat(_refusedMoves.Select(static move => new Blockage(move.Key, [move.Value])));
        return waits.FirstOrDefault(HasRoomRecord) ?? waits.FirstOrDefault();
    }

    private bool HasRoomRecord(Blockage wait) => _recorded.GetValueOrDefault(wait.Batch) is [{ Cause: FailureCause.NoRoom }];

    // A message can differ in each call, by a time or an ID. The exception's type precedes it.
    private static (FailureCause, string?, int, string) EssenceOf(Failure failure) =>
        (failure.Cause, failure.Subscriber, failure.Attempts, failure.Reason.Split(':')[0]);
}
