using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>Logs leader changes, and warns if there is no leader for long. A brief gap is normal during a restart.</summary>
/// <param name="store">The store's name.</param>
/// <param name="logger">Receives the messages.</param>
/// <param name="locate">Finds a voter's address.</param>
internal sealed class LeaderChangeLogger(string store, ILogger logger, Func<NodeId, string?> locate)
{
    private const long WarnAfterMs = 10_000;
    private (NodeId Leader, Ballot Ballot) _logged;
    private long? _missingSinceMs;
    private bool _hasWarned;

    /// <summary>Compares the replica's current leader with the last one logged.</summary>
    public void Update(NodeId leader, Ballot ballot, VotingConfiguration? voters, long nowMs)
    {
        if (!leader.IsNone)
        {
            _missingSinceMs = null;
            if (_hasWarned || _logged != (leader, ballot))
            {
                _hasWarned = false;
                _logged = (leader, ballot);
                StoreLogMessages.LeaderChanged(logger, store, leader, ballot);
            }
        }
        else if (voters is not null && !_hasWarned && nowMs - (_missingSinceMs ??= nowMs) >= WarnAfterMs)
        {
            _hasWarned = true;
            StoreLogMessages.LeaderMissing(logger, store, voters, Advise(voters));
        }
    }

    private string Advise(VotingConfiguration voters) =>
        $"Start any of these nodes that are down: {string.Join(", ", voters.Voters.Select(id => locate(id) ?? id.Value))}";
}
