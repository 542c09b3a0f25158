using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>Reads the surviving copies of a store after the majority is permanently lost.</summary>
public static class SurvivingReplica
{
    /// <summary>
    /// Returns the store after all entries that the survivors accepted, up to the first slot that none has, and the last revision
    /// that one of them knows to be decided.
    /// </summary>
    /// <remarks>
    /// Changes after that revision may have been acknowledged, because a leader replies to clients before it notifies the other
    /// nodes. For each such slot, the vote with the highest ballot is kept, as a new leader would keep it: once a batch is
    /// decided, every higher ballot proposes that batch. The longest log would not do, because a deposed leader can have it. An
    /// unacknowledged change has an unknown outcome for its client, so it may take effect. Nothing after a missing slot is kept,
    /// because that would produce a state that never existed.
    /// </remarks>
    /// <param name="snapshot">The newest base snapshot of the survivors.</param>
    /// <param name="logs">The log of each survivor.</param>
    /// <exception cref="InvariantViolationException">An entry cannot be read, or two logs have different decisions.</exception>
    public static (StoreView Store, Revision Decided) Replay(StoreSnapshot snapshot, params IReadOnlyList<PersistedState> logs)
    {
        var machine = StateMachine.Restore(snapshot, new() { History = 1 });
        var decided = machine.Current.Revision;
        var cursors = logs.Select(log => new Cursor(log)).ToList();
        try
        {
            while (Choose(cursors, machine.Applied.Next) is { } vote)
            {
                machine.Apply(vote.Entry.Slot, vote.Entry.Batch);
                machine.ReleaseOldStates();
                if (vote.IsDecided)
                {
                    decided = machine.Current.Revision;
                }
            }
        }
        finally
        {
            cursors.ForEach(cursor => cursor.Dispose());
        }

        return (machine.Current, decided);
    }

    private static Vote? Choose(List<Cursor> cursors, Slot slot)
    {
        var votes = cursors.Select(cursor => cursor.Find(slot)).OfType<Vote>().ToList();
        if (votes.Find(vote => vote.IsDecided) is { } decision)
        {
            var agree = votes.TrueForAll(vote => !vote.IsDecided || vote.Entry.Batch.AsSpan().SequenceEqual(decision.Entry.Batch));
            Invariant.Require(agree, $"two logs have different decisions for slot {slot}");
            return decision;
        }

        // A log that has decided this slot has lost it to damage, and the decision may have superseded every remaining vote.
        return cursors.Exists(cursor => cursor.HasDecided(slot)) ? null : votes.MaxBy(vote => vote.Entry.Ballot);
    }

    private sealed record Vote(AcceptedEntry Entry, bool IsDecided);

    private sealed class Cursor(PersistedState log) : IDisposable
    {
        private readonly IEnumerator<AcceptedEntry> _entries = log.Entries.GetEnumerator();
        private AcceptedEntry? _current;

        public bool HasDecided(Slot slot) => slot <= log.DecidedTo;

        /// <summary>Finds the vote for a slot. The slots of successive calls must increase.</summary>
        public Vote? Find(Slot slot)
        {
            while ((_current is null || _current.Slot < slot) && _entries.MoveNext())
            {
                _current = _entries.Current;
            }

            return _current?.Slot == slot ? new(_current, HasDecided(slot)) : null;
        }

        public void Dispose() => _entries.Dispose();
    }
}
