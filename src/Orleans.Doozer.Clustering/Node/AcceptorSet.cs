using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>Reconfigures the register, through the steps that <see cref="AcceptorChanges"/> computes.</summary>
internal sealed class AcceptorSet(KnownPeers peers, ReplicatedValue value, ClusterFinder finder)
{
    private volatile bool _isLeaving;

    public bool IsLeaving => _isLeaving;

    public async Task AddAsync(NodeId node, string address, CancellationToken cancellationToken)
    {
        var peer = new RegisterPeer(node, address);
        if (!peers.Acceptors.Contains(peer) || !(await value.ReadAsync(cancellationToken)).State.Acceptors.Contains(peer))
        {
            // An unreachable acceptor still counts toward the quorum size, so a wrong address could make the register
            // unavailable.
            await finder.RequireAnswerAsync(peer, cancellationToken);
            await value.UpdateAsync(state => AcceptorChanges.Add(state, peer), cancellationToken);
        }
    }

    public async Task RemoveAsync(NodeId node, CancellationToken cancellationToken)
    {
        var (state, _) = await value.UpdateAsync(state => AcceptorChanges.Drop(state, node), cancellationToken);
        if (state.Acceptors.Any(peer => peer.Node == node))
        {
            throw new InvalidOperationException(
                $"{node} is the register's last acceptor; without it the membership table would be lost.");
        }
    }

    public async Task SetAsync(IReadOnlyList<(NodeId Node, string Address)> acceptors, CancellationToken cancellationToken)
    {
        if (acceptors.Count == 0)
        {
            throw new InvalidOperationException("The register needs at least one acceptor.");
        }

        var (state, _) = await value.ReadAsync(cancellationToken);
        if (state.Acceptors is [var only]
            && acceptors.Where(peer => peer.Node != only.Node).Take(2).ToList() is { Count: 2 } two
            && acceptors.Count > 2)
        {
            var joining = two.ConvertAll(peer => new RegisterPeer(peer.Node, peer.Address));
            await Task.WhenAll(joining.Select(peer => finder.RequireAnswerAsync(peer, cancellationToken)));
            (state, _) = await value.UpdateAsync(
                now => now.Acceptors.Length == 1 ? AcceptorChanges.Join(now, joining, wanted: 3) : null, cancellationToken);
        }

        var missing = acceptors.Where(peer => !state.Acceptors.Contains(new RegisterPeer(peer.Node, peer.Address)));
        foreach (var (node, address) in missing)
        {
            await AddAsync(node, address, cancellationToken);
        }

        foreach (var peer in state.Acceptors.Where(peer => acceptors.All(wanted => wanted.Node != peer.Node)))
        {
            await RemoveAsync(peer.Node, cancellationToken);
        }
    }

    /// <summary>
    /// Leaves the acceptor set permanently, and adds another node instead if there is one. Use it only for a node that keeps its
    /// votes in memory. A node that restarts with its votes remains an acceptor.
    /// </summary>
    /// <exception cref="RegisterUnavailableException">No majority answered in time.</exception>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        _isLeaving = true;
        if (peers.Acceptors.All(peer => peer.Node != peers.Self.Node))
        {
            return;
        }

        var others = (await finder.ProbeMembersAsync(cancellationToken))
            .Where(other => peers.Acceptors.All(peer => peer.Node != other.Value)).ToList();
        if (others.Count > 0)
        {
            var successor = new RegisterPeer(others[0].Value, others[0].Key);
            await value.UpdateAsync(state => AcceptorChanges.Add(state, successor), cancellationToken);
        }

        await value.UpdateAsync(state => AcceptorChanges.Drop(state, peers.Self.Node), cancellationToken);
    }
}
