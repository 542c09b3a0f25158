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
    /// <param name="snapshot">The newest readable snapshot of the survivors.</param>
    /// <param name="logs">The log of each survivor.</param>
    /// <exception cref="InvariantViolationException">An entry cannot be read, or two logs have different decisions.</exception>
    public static (StoreView Store, Revision Decided) Replay(StoreSnapshot snapshot, params IReadOnlyList<SurvivingLog> logs)
    {
        var machine = StateMachine.Restore(snapshot, new() { History = 1 });
        var decided = machine.Current.Revision;
        while (Choose(logs, machine.Applied.Next) is { } vote)
        {
            machine.Apply(vote.Entry.Slot, vote.Entry.Batch);
            machine.ReleaseOldStates();
            if (vote.IsDecided)
            {
                decided = machine.Current.Revision;
            }
        }

        return (machine.Current, decided);
    }

    private static Vote? Choose(IReadOnlyList<SurvivingLog> logs, Slot slot)
    {
        var votes = new List<Vote>();
        foreach (var log in logs)
        {
            if (log.Find(slot) is { } entry)
            {
                votes.Add(new(entry, IsDecided: slot <= log.DecidedTo));
            }
        }

        if (votes.Find(vote => vote.IsDecided) is { } decision)
        {
            var agree = votes.TrueForAll(vote => !vote.IsDecided || vote.Entry.Batch.AsSpan().SequenceEqual(decision.Entry.Batch));
            Invariant.Require(agree, $"two logs have different decisions for slot {slot}");
            return decision;
        }

        var highest = votes.MaxBy(vote => vote.Entry.Ballot);
        if (highest is null || logs.Any(log => log.MaySupersede(highest.Entry)))
        {
            return null;
        }

        return highest;
    }

    private sealed record Vote(AcceptedEntry Entry, bool IsDecided);
}
