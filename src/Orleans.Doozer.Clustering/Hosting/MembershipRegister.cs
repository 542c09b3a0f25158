using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Hosting;

/// <summary>Exposes a register node to the store of its silo.</summary>
internal sealed class MembershipRegister(RegisterNode register) : IMembershipRegister
{
    public (string Id, string Address) Self => (register.Self.Value, register.Address);

    public IReadOnlyList<(string Id, string Address)> Acceptors =>
        [.. register.Acceptors.Select(peer => (peer.Node.Value, peer.Address))];

    public int? AcceptorCount => (register.Options as DoozerClusteringOptions)?.ExplicitAcceptors;

    public bool HasOwnRule => register.Options is DoozerClusteringOptions;

    public bool FollowsStore { get; set; }

    public Task RefreshAsync(CancellationToken cancellationToken) => register.ReadAsync(cancellationToken);

    public async Task FindAcceptorsAsync(IEnumerable<string> addresses, CancellationToken cancellationToken)
    {
        var known = register.Acceptors;
        if (!known.Any(peer => register.Peers.IsUnresponsive(peer.Node)))
        {
            return;
        }

        await register.Finder.AskForAcceptorsAsync(addresses, new PeerErrors(), cancellationToken);
        if (!known.SequenceEqual(register.Acceptors))
        {
            // A read persists the acceptors for the next start.
            await RefreshAsync(cancellationToken);
        }
    }

    public Task SetAcceptorsAsync(IReadOnlyList<(string Id, string Address)> acceptors, CancellationToken cancellationToken) =>
        register.SetAcceptorsAsync([.. acceptors.Select(peer => (NodeId.Parse(peer.Id), peer.Address))], cancellationToken);
}
