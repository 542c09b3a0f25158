using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>The invariants of vote moves and leadership transfers. <see cref="Liveness"/> checks that they converge.</summary>
internal sealed class Rebalancing(World world)
{
    // These are only looked up by key.
    private readonly Dictionary<(Ballot Leader, NodeId Successor), Slot> _offers = [];
    private readonly Dictionary<int, long> _transferSinceMs = [];
    private Slot? _lastMove;

    /// <summary>Gets or sets a callback that receives the leader and the successor whenever an offer is sent.</summary>
    public Action<SimNode, SimNode>? Offered { get; set; }

    /// <summary>Gets the number of votes that were moved.</summary>
    public int Moves { get; private set; }

    /// <summary>Gets the number of distinct pairs of a ballot and its successor.</summary>
    public int Offers => _offers.Count;

    public void Started(SimNode node) => _transferSinceMs.Remove(node.Index);

    /// <summary>Checks that leadership is claimed only by a voter that has an offer and has caught up.</summary>
    public void Sent(SimNode node, Outgoing outgoing)
    {
        if (outgoing.Message is Heartbeat { OffersLeadership: true } offer)
        {
            _offers.TryAdd((offer.Ballot, outgoing.To), offer.DecidedTo);
            Offered?.Invoke(node, world.Find(outgoing.To)!);
        }
        else if (outgoing.Message is PreVote claim && claim.OfferedBy != Ballot.Zero)
        {
            SimFailure.Require(
                _offers.TryGetValue((claim.OfferedBy, node.Id), out var decided) && claim.Applied >= decided
                    && world.Checker.Configuration(claim.Applied.Next).Contains(node.Id),
                "transfer", $"node {node.Index} claims to succeed {claim.OfferedBy}, but is not a caught-up voter with an offer");
        }
    }

    /// <summary>Checks that a leader resumes when its transfer times out, by its own clock.</summary>
    public void Ticked(SimNode node, long nowMs)
    {
        if (node.Replica!.Successor.IsNone)
        {
            _transferSinceMs.Remove(node.Index);
        }
        else if (!_transferSinceMs.TryAdd(node.Index, nowMs))
        {
            SimFailure.Require(
                nowMs - _transferSinceMs[node.Index] <= world.Options.Times.ElectionMaxMs,
                "transfer", $"node {node.Index} delays writes for a transfer that has timed out");
        }
    }

    /// <summary>Checks that a vote moves only after the previous move has come into force.</summary>
    public void Decided(AcceptedEntry entry, IReadOnlyList<CommandOutcome> outcomes)
    {
        foreach (var (bytes, outcome) in BatchCodec.Decode(entry.Batch).Zip(outcomes))
        {
            // A move is the only command of a node that compares several slots and replaces a voter.
            if (outcome.Error == DoozerErrorCode.None
                && CommandCodec.Decode(bytes, World.Newer)
                    is { Request: null, Transaction: { If: var conditions, Then: [var write] } }
                && conditions.Count(condition => ModelTree.IsVote(condition.Path)) > 1
                && !conditions.Any(condition => condition.Path == write.Path && condition.Revision == Revision.Missing)
                && ModelTree.IsVote(write.Path))
            {
                SimFailure.Require(
                    _lastMove is not { } last || entry.Slot - last >= world.Options.Alpha,
                    "one move", $"slot {entry.Slot} moves a vote before the move of slot {_lastMove} has taken effect");
                (_lastMove, Moves) = (entry.Slot, Moves + 1);
            }
        }
    }
}
