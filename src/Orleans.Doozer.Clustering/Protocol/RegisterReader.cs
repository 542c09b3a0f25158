using System.Collections.Immutable;
using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Reads the register without writing. If a majority of the acceptors holds the value of one ballot, and that value names these
/// acceptors, it is decided. No later value was decided before the query was sent, because any later majority intersects this
/// one. If the acceptors disagree, only a write can settle the value.
/// </summary>
/// <param name="firstId">The base of the query ids. It must be far from that of every other reader on this node, because a
/// delayed reply to an earlier reader's query would return a stale value.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RegisterReader(long firstId)
{
    private readonly SortedDictionary<NodeId, (Ballot Ballot, RegisterState? State)> _answers = [];
    private ImmutableArray<RegisterPeer> _acceptors;
    private VotingConfiguration? _configuration;
    private long _id = firstId;
    private bool _wasRedirected;

    /// <summary>Gets the acceptor set that the reader queries.</summary>
    public ImmutableArray<RegisterPeer> Acceptors => _acceptors;

    /// <summary>Starts a read at the known acceptors.</summary>
    public RegisterStep Begin(ImmutableArray<RegisterPeer> acceptors)
    {
        Invariant.Require(acceptors.Length > 0, "a reader needs to know an acceptor");
        _wasRedirected = false;
        return Query(acceptors);
    }

    /// <summary>Handles a reply.</summary>
    public RegisterStep Receive(NodeId from, RegisterReply reply)
    {
        if (reply is not HoldingReply holding || holding.Id != _id || !_configuration!.Contains(from))
        {
            return WaitStep.Instance;
        }

        _answers[from] = (holding.AcceptedBallot, holding.Accepted);
        if (!_configuration.IsQuorum(_answers.ContainsKey))
        {
            return WaitStep.Instance;
        }

        var best = _answers.Values.MaxBy(answer => answer.Ballot);
        if (best.State is null)
        {
            return new StuckStep("a majority of the acceptors holds no value");
        }

        if (!best.State.Voters().Equals(_configuration))
        {
            // An interrupted reconfiguration can redirect a reader between two sets forever. A write completes it.
            if (_wasRedirected)
            {
                return SettleStep.Instance;
            }

            _wasRedirected = true;
            return Query(best.State.Acceptors);
        }

        var agreed = _configuration.IsQuorum(node => _answers.TryGetValue(node, out var answer) && answer.Ballot == best.Ballot);
        return agreed ? new DoneStep(best.State, false) : SettleStep.Instance;
    }

    private SendStep Query(ImmutableArray<RegisterPeer> acceptors)
    {
        _acceptors = acceptors;
        _configuration = new VotingConfiguration(acceptors.Select(peer => peer.Node));
        _answers.Clear();
        _id++;
        return new SendStep(new QueryRequest(_id), acceptors);
    }
}
