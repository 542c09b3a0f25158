using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Checks that acceptors never retract a reply, even across restarts, and that at most one batch is proposed per ballot and slot.
/// </summary>
internal sealed class Votes
{
    private readonly List<Voter> _voters = [];      // indexed by node
    private readonly List<List<Proposal>> _slots = [];

    public void Started(SimNode node, PersistedState persisted)
    {
        var acceptor = node.Replica!.Acceptor;
        var voter = Of(node);
        SimFailure.Require(
            acceptor.Promised >= voter.Answered,
            "promise", $"node {node.Index} restarted with promise {acceptor.Promised}, but had promised {voter.Answered}");
        voter.Promised = acceptor.Promised;

        // A rebuilding node may lack decided votes. It does not vote until a snapshot covers them.
        var isRebuilding = node.Replica.IsRebuilding;
        var coveredTo = isRebuilding ? Slot.Max(persisted.DecidedTo, acceptor.Log.TruncatedTo) : acceptor.Log.TruncatedTo;
        while (voter.Accepted.Count > 0 && voter.Accepted.GetKeyAtIndex(0) <= coveredTo)
        {
            voter.Accepted.RemoveAt(0);
        }

        // Only the vote of an applied slot may be released from memory, and the journal must still hold it.
        SimFailure.Require(
            acceptor.Log.ReleasedTo <= (isRebuilding ? coveredTo : node.Replica.Applied),
            "vote", $"node {node.Index} restarted with slot {acceptor.Log.ReleasedTo} released but not applied");
        var journal = persisted.Entries.ToDictionary(entry => entry.Slot);
        voter.Restored = [.. journal.Values];
        foreach (var (slot, ballot) in voter.Accepted)
        {
            var held = slot > acceptor.Log.ReleasedTo ? acceptor.Log[slot] : journal.GetValueOrDefault(slot);
            SimFailure.Require(
                held is not null && held.Ballot >= ballot,
                "vote", $"node {node.Index} restarted without its vote in slot {slot}");
        }
    }

    /// <summary>Checks a node's promises and votes in a step. The replies may be sent later and out of order.</summary>
    public void Stepped(SimNode node, Message? reply)
    {
        var promised = node.Replica!.Acceptor.Promised;
        var voter = Of(node);
        if (promised != voter.Promised)
        {
            SimFailure.Require(
                promised > voter.Promised,
                "promise", $"node {node.Index} lowered its promise from {voter.Promised} to {promised}");
            voter.Promised = promised;
        }

        var ballot = reply switch { Promise promise => promise.Ballot, Accepted accepted => accepted.Ballot, _ => promised };
        SimFailure.Require(
            ballot >= promised, "below promise", $"node {node.Index} replied with ballot {ballot} after promising {promised}");
    }

    public void Proposed(AcceptedEntry entry)
    {
        var found = Find(entry.Slot, entry.Ballot);
        if (found is null)
        {
            In(entry.Slot).Add(new(entry.Ballot, entry.Batch));
            return;
        }

        SimFailure.Require(
            IsSame(found.Batch, entry.Batch), "ballot", $"ballot {entry.Ballot} has two batches in slot {entry.Slot}");
    }

    public void Drawn(SimNode node, Ballot ballot)
    {
        var voter = Of(node);
        voter.Answered = Ballot.Max(voter.Answered, ballot);
    }

    public void Answered(SimNode node, Message reply)
    {
        SimFailure.Require(
            reply is not (Promise or Accepted) || node.Disk.StartupDamage is null,
            "repair", $"node {node.Index} voted before it had repaired {node.Disk.StartupDamage}");
        if (reply is Promise promise)
        {
            Drawn(node, promise.Ballot);
        }
        else if (reply is Accepted accepted)
        {
            Drawn(node, accepted.Ballot);
            var voter = Of(node);
            voter.Accepted[accepted.Slot] = Ballot.Max(voter.Accepted.GetValueOrDefault(accepted.Slot), accepted.Ballot);
            Count(node, accepted.Slot, accepted.Ballot);

            // A follower's vote covers its earlier ones of that ballot, even if it crashed before it had sent them.
            Predicate<AcceptedEntry> isCovered = entry => entry.Ballot == accepted.Ballot && entry.Slot < accepted.Slot;
            voter.Restored.FindAll(isCovered).ForEach(entry => Count(node, entry.Slot, entry.Ballot));
            voter.Restored.RemoveAll(entry => entry.Ballot < accepted.Ballot || isCovered(entry));
        }
    }

    /// <summary>Whether a majority has voted for this batch under one ballot.</summary>
    public bool IsDecided(AcceptedEntry entry, VotingConfiguration configuration) => In(entry.Slot).Exists(
        proposal => IsSame(proposal.Batch, entry.Batch) && configuration.IsQuorum(proposal.Votes.Contains));

    private static bool IsSame(byte[] one, byte[] other) => ReferenceEquals(one, other) || one.AsSpan().SequenceEqual(other);

    private void Count(SimNode node, Slot slot, Ballot ballot)
    {
        if (Find(slot, ballot)?.Votes is { } votes && !votes.Contains(node.Id))
        {
            votes.Add(node.Id);
        }
    }

    private Voter Of(SimNode node)
    {
        while (_voters.Count <= node.Index)
        {
            _voters.Add(new());
        }

        return _voters[node.Index];
    }

    private List<Proposal> In(Slot slot)
    {
        while (_slots.Count <= slot.Value)
        {
            _slots.Add([]);
        }

        return _slots[(int)slot.Value];
    }

    private Proposal? Find(Slot slot, Ballot ballot)
    {
        foreach (var proposal in In(slot))
        {
            if (proposal.Ballot == ballot)
            {
                return proposal;
            }
        }

        return null;
    }

    /// <summary>A node's current state, and the state that it has reported to others.</summary>
    private sealed class Voter
    {
        public Ballot Promised { get; set; }

        public Ballot Answered { get; set; }

        /// <summary>Gets the highest acknowledged ballot for each slot that may still be in the log.</summary>
        public SortedList<Slot, Ballot> Accepted { get; } = [];

        /// <summary>Gets or sets the entries that the node found on its disk, and that no later vote has covered yet.</summary>
        public List<AcceptedEntry> Restored { get; set; } = [];
    }

    private sealed record Proposal(Ballot Ballot, byte[] Batch)
    {
        public List<NodeId> Votes { get; } = [];
    }
}
