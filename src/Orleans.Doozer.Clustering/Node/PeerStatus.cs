using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>The reachability of the register's acceptors.</summary>
/// <param name="Reachable">The addresses of the acceptors that answer.</param>
/// <param name="Replaced">The addresses at which another member answers, because the disk was replaced.</param>
/// <param name="Unreachable">The addresses of the remaining acceptors.</param>
internal sealed record AcceptorSurvey(
    IReadOnlyList<string> Reachable, IReadOnlyList<string> Replaced, IReadOnlyList<string> Unreachable);

/// <summary>Reports what a register node knows about its peers. None of it needs a majority.</summary>
internal sealed class PeerStatus(
    RegisterNodeOptions options, KnownPeers peers, DurableAcceptor acceptor, RegisterClient client, ClusterFinder finder)
{
    /// <summary>Returns whether a member of this cluster answered the last call to an address.</summary>
    public bool HasMemberAt(string address) => client.HasMemberAt(address, acceptor.Votes.ClusterId);

    /// <summary>Returns whether an acceptor failed to answer its last call.</summary>
    public bool IsUnresponsive(NodeId node) =>
        node != options.Self && peers.Acceptors.Any(peer => peer.Node == node && !HasMemberAt(peers.AddressOf(peer)));

    /// <summary>
    /// Returns why the node with this display name rejects this node's credentials, or null if it is not known to.
    /// </summary>
    public string? GetRejectionReason(string name) =>
        client.Refusals.FirstOrDefault(refusal => options.NameOf(refusal.Key) == name).Value;

    /// <summary>Returns the id of the foreign cluster whose node answers under this display name, or null.</summary>
    public string? OtherClusterAt(string name) =>
        client.ForeignClusters.FirstOrDefault(foreign => options.NameOf(foreign.Key) == name).Value;

    /// <summary>Probes the acceptors directly, because the register cannot be read without a majority of them.</summary>
    public async Task<AcceptorSurvey> SurveyAcceptorsAsync(CancellationToken cancellationToken)
    {
        var found = new Dictionary<string, NodeId>(await finder.ProbeMembersAsync(cancellationToken), StringComparer.Ordinal)
        {
            [peers.Self.Address] = options.Self,
        };
        var all = peers.Acceptors;
        var reachable = all.Where(peer => found.ContainsValue(peer.Node)).ToList();
        var replaced = all.Except(reachable)
            .Where(peer => found.TryGetValue(peer.Address, out var other) && all.All(known => known.Node != other)).ToList();

        // A node that has moved is listed at its current address, which the register cannot record without a majority.
        var located = reachable.Select(peer => peer with { Address = found.First(entry => entry.Value == peer.Node).Key });
        return new(Names(located), Names(replaced), Names(all.Except(reachable).Except(replaced)));

        List<string> Names(IEnumerable<RegisterPeer> nodes) => [.. nodes.Select(peer => options.NameOf(peer.Address))];
    }
}
