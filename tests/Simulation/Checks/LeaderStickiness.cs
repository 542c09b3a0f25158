using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Checks leader stickiness: a node that hears from the leader grants no pre-vote to another node. A node that has promised a
/// higher ballot no longer follows that leader. Times use the node's own clock.
/// </summary>
internal sealed class LeaderStickiness(World world)
{
    private readonly Dictionary<int, (Ballot Ballot, long Ms)> _heard = [];

    /// <summary>Resets a node that restarted or learned that its leader left.</summary>
    public void Forget(SimNode node) => _heard.Remove(node.Index);

    public void Received(SimNode node, NodeId from, Message message, Message? reply, long nowMs)
    {
        var ballot = (message, reply) switch
        {
            (Accept accept, Accepted) => accept.Entry.Ballot,
            (Heartbeat heartbeat, HeartbeatReply) => heartbeat.Ballot,
            _ => Ballot.Zero,
        };
        if (message is Heartbeat { IsLast: true })
        {
            Forget(node);
        }
        else if (from != node.Id && ballot != Ballot.Zero && ballot == node.Replica!.Ballot && from == node.Replica.Leader)
        {
            _heard[node.Index] = (ballot, nowMs);
        }

        // Rebalancing checks that a successor really has an offer from this leader.
        var isSuccessor = message is PreVote preVote && preVote.OfferedBy != Ballot.Zero
            && preVote.OfferedBy == node.Replica!.Ballot;
        SimFailure.Require(
            isSuccessor || reply is not PreVoteReply { Granted: true } || !_heard.TryGetValue(node.Index, out var heard)
                || nowMs - heard.Ms >= world.Options.Times.ElectionMinMs || node.Replica!.Acceptor.Promised > heard.Ballot,
            "leader stickiness", $"node {node.Index} granted a pre-vote to {from} despite recent contact with its leader");
    }
}
