using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// The one bootstrap candidate that a node without a cluster supports. A candidate needs the promise of every node on its list,
/// so of two candidates whose lists share a node only one bootstraps, even if neither knows the other.
/// </summary>
internal sealed class BootstrapPromise
{
    private readonly Lock _lock = new();
    private RegisterPeer? _candidate;
    private long _round;
    private long _requestedInRound;

    public RegisterPeer? Candidate
    {
        get
        {
            lock (_lock)
            {
                return _candidate;
            }
        }
    }

    /// <summary>Records that the node starts a round of probes.</summary>
    public void BeginRound()
    {
        lock (_lock)
        {
            _round++;
        }
    }

    /// <summary>Gives the promise to a candidate, unless another one has it.</summary>
    public bool TryGive(RegisterPeer candidate)
    {
        lock (_lock)
        {
            if (!IdentityRules.MaySupport(_candidate?.Node, candidate.Node))
            {
                return false;
            }

            (_candidate, _requestedInRound) = (candidate, _round);
            return true;
        }
    }

    /// <summary>
    /// Releases the promise if its candidate has withdrawn, or another node is at that address. Only a round that started after
    /// the candidate's request counts.
    /// </summary>
    public void ReleaseIfWithdrawn(IReadOnlyDictionary<string, WelcomeReply> answers)
    {
        lock (_lock)
        {
            if (_candidate is { } candidate && answers.TryGetValue(candidate.Address, out var answer)
                && IdentityRules.ReleasesPromise(
                    probedAfterRequest: _requestedInRound < _round,
                    isSameNode: answer.Node == candidate.Node,
                    isStillCandidate: answer.KnownAcceptors.Any(peer => peer.Node == candidate.Node)))
            {
                _candidate = null;
            }
        }
    }

    /// <summary>Withdraws this node's own candidacy.</summary>
    public void Withdraw(NodeId self)
    {
        lock (_lock)
        {
            _candidate = _candidate is { } candidate && candidate.Node == self ? null : _candidate;
        }
    }
}
