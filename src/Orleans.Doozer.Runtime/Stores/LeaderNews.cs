using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>Tells the operator who leads, and that nobody does when that lasts: for a moment it belongs to every restart.</summary>
/// <param name="store">The store.</param>
/// <param name="logger">The log.</param>
/// <param name="locate">Finds the silo of a voter, where they are an application's own: no port is open there that 'doozer' could ask.</param>
internal sealed class LeaderNews(string store, ILogger logger, Func<NodeId, string?>? locate = null)
{
    private const long LongMs = 10_000;
    private (NodeId Leader, Ballot Ballot) _told;
    private long? _missingSinceMs;
    private bool _hasWarned;

    /// <summary>Looks at what the replica knows now.</summary>
    public void Look(NodeId leader, Ballot ballot, VotingConfiguration? voters, long nowMs)
    {
        if (!leader.IsNone)
        {
            _missingSinceMs = null;
            if (_hasWarned || _told != (leader, ballot))
            {
                _hasWarned = false;
                _told = (leader, ballot);
                StoreLog.LeaderChanged(logger, store, leader, ballot);
            }
        }
        else if (voters is not null && !_hasWarned && nowMs - (_missingSinceMs ??= nowMs) >= LongMs)
        {
            _hasWarned = true;
            StoreLog.LeaderMissing(logger, store, voters, Advise(voters));
        }
    }

    private string Advise(VotingConfiguration voters) => locate is null ? "'doozer status' shows which nodes are unreachable"
        : $"Start any of these silos that are down: "
            + $"{string.Join(", ", voters.Voters.Select(voter => locate(voter) ?? voter.Value))}";
}
