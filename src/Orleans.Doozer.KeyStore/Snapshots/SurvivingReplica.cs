using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>The result of <see cref="SurvivingReplica.Replay"/>.</summary>
/// <param name="Store">The store after the last entry that was kept.</param>
/// <param name="Decided">The last revision that a survivor knows to be decided.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReplayedStore(StoreView Store, Revision Decided)
{
    /// <summary>Gets the first vote of the lowest ballot that was kept in place of a higher, unreadable one, or null.</summary>
    public AcceptedEntry? Substitute { get; init; }
}

/// <summary>Reads the surviving copies of a store after the majority is permanently lost.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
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
    /// because that would produce a state that never existed. If the highest vote is unreadable, a lower one is kept, because
    /// it may be an acknowledged write that the newer leader proposed again. It may also have lost, so the replay ends before
    /// the next batch that only a newer leader proposed.
    /// </remarks>
    /// <param name="snapshot">The newest readable snapshot of the survivors.</param>
    /// <param name="logs">The log of each survivor.</param>
    /// <exception cref="InvariantViolationException">An entry cannot be read, or two logs have different decisions.</exception>
    public static ReplayedStore Replay(StoreSnapshot snapshot, params IReadOnlyList<SurvivingLog> logs)
    {
        var machine = StateMachine.Restore(snapshot, new() { History = 1 });
        var decided = machine.Current.Revision;
        AcceptedEntry? substitute = null;
        var configurations = snapshot.Configurations.Select(change => change.Configuration).ToList();
        while (Choose(logs, machine.Applied.Next, substitute, configurations) is { } vote)
        {
            var before = machine.Current;
            machine.Apply(vote.Entry.Slot, vote.Entry.Batch);
            if (!machine.Current.IsUnchanged(ControlFiles.VotersDirectory, before)
                && ControlFiles.Voters(machine.Current) is { Count: > 0 } voters)
            {
                configurations.Add(new(voters));
            }

            machine.ReleaseOldStates();
            if (vote.IsDecided)
            {
                decided = machine.Current.Revision;
            }
            else if (logs.Any(log => log.HadHigherVote(vote.Entry)))
            {
                substitute ??= vote.Entry;
                if (vote.Entry.Ballot < substitute.Ballot)
                {
                    substitute = vote.Entry;
                }
            }
        }

        return new(machine.Current, decided) { Substitute = substitute };
    }

    private static Vote? Choose(
        IReadOnlyList<SurvivingLog> logs, Slot slot, AcceptedEntry? substitute, List<VotingConfiguration> configurations)
    {
        var votes = new List<Vote>();
        foreach (var log in logs)
        {
            if (log.Find(slot) is { } entry)
            {
                votes.Add(new(log.Node, entry, log.IsDecision(slot), log.WasApplied(entry)));
            }
        }

        if (votes.Find(vote => vote.IsDecided) is { } decision)
        {
            var agree = votes.TrueForAll(vote => !vote.IsDecided || vote.HasBatchOf(decision));
            Invariant.Require(agree, $"two logs have different decisions for slot {slot}");
            return decision;
        }

        if (votes.MaxBy(vote => vote.Entry.Ballot) is not { } highest)
        {
            return null;
        }

        if (votes.Exists(vote => vote.WasApplied && vote.HasBatchOf(highest)))
        {
            return highest with { IsDecided = true };
        }

        if (logs.Any(log => log.MaySupersede(highest.Entry)) && !HasMajority(highest, votes, configurations))
        {
            return null;
        }

        if (substitute is not null && !votes.Exists(vote => vote.Entry.Ballot <= substitute.Ballot && vote.HasBatchOf(highest)))
        {
            return null;
        }

        return highest;
    }

    // A majority in one ballot has chosen the batch, even if no readable mark shows it. Any configuration since the snapshot may
    // be the slot's own, so each needs that majority.
    private static bool HasMajority(Vote vote, List<Vote> votes, List<VotingConfiguration> configurations)
    {
        var nodes = votes.Where(other => other.Entry.Ballot == vote.Entry.Ballot).Select(other => other.Node).ToList();
        return configurations.Count > 0 && configurations.All(voters => voters.IsQuorum(nodes.Contains));
    }

    private sealed record Vote(NodeId Node, AcceptedEntry Entry, bool IsDecided, bool WasApplied)
    {
        public bool HasBatchOf(Vote other) => Entry.Batch.AsSpan().SequenceEqual(other.Entry.Batch);
    }
}
