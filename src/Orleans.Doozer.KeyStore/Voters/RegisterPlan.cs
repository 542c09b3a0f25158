using System.ComponentModel;
using Orleans.Doozer.Consensus;
using Peer = (string Id, string Address);

namespace Orleans.Doozer.KeyStore;

/// <summary>Moves the membership register's acceptors toward a store's voters, so that both survive the same failures.</summary>
/// <param name="view">The state of the store.</param>
/// <param name="acceptors">The current acceptors.</param>
/// <param name="isActive">Whether the membership lists a node as active.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RegisterPlan(StoreView view, IReadOnlyList<Peer> acceptors, Predicate<NodeId> isActive)
{
    private readonly List<NodeId> _members = [.. PlacementFiles.Members(view).Where(node => PeerOf(view, node) is not null)];

    /// <summary>Gets whether voters time out. Otherwise a durable acceptor stays one while it is stopped.</summary>
    public bool HasVoterTimeout { get; init; } = true;

    /// <summary>Gets whether a majority of the acceptors is active, and enough nodes stay to form one.</summary>
    public bool CanKeepQuorum => _members.Count(node => IsAcceptor(node) && isActive(node)) > acceptors.Count / 2
        && _members.Count(Stays) > Math.Min(acceptors.Count, ControlFiles.Voters(view).Count) / 2;

    /// <summary>Returns a node's ID and address in the register, or null if it has not published them.</summary>
    public static Peer? PeerOf(StoreView view, NodeId node)
    {
        var embedded = ControlFiles.Text(view, ControlFiles.NodeFile(node, NodeFileNames.Embedded));
        var id = NodeId.TryParse(embedded, out var own) ? own : node;
        var address = ControlFiles.Text(view, ControlFiles.NodeFile(node, NodeFileNames.Register));
        return address is null ? null : (id.Value, address);
    }

    /// <summary>Lists the register addresses that the members have published.</summary>
    public static IEnumerable<string> AddressesOf(StoreView view) =>
        ControlFiles.Nodes(view).Select(node => PeerOf(view, node)?.Address).OfType<string>();

    /// <summary>Returns the acceptors after the next change, or null if no change is needed or possible now.</summary>
    /// <param name="voterCount">The number of voters to which the store grows.</param>
    /// <param name="acceptorCount">The number of acceptors, or null for as many as voters.</param>
    public IReadOnlyList<Peer>? NextStep(int voterCount, int? acceptorCount)
    {
        var target = FindTarget(voterCount, acceptorCount);
        var hasOtherSilos = _members.Count(IsAcceptor) < acceptors.Count;

        // A store that is being added to running silos must not shrink their register to its first node.
        if (target.Count == 0 || !target.TrueForAll(_members.Contains) || (target.Count == 1 && voterCount > 1 && hasOtherSilos))
        {
            return null;
        }

        // A node that does not stay would raise the quorum without contributing to it.
        var missing = target.Where(Stays).Select(Of).Except(acceptors).ToList();
        if (acceptors.Count == 1 && missing.Count > 0 && target.Count > 2)
        {
            List<Peer> three = [.. missing.Take(2).Concat(acceptors).DistinctBy(peer => peer.Id)];
            return three.Count == 2 ? null : three;
        }

        if (missing.Count > 0 && acceptors.Count <= Math.Max(target.Count, 2))
        {
            return With(missing[0]);
        }

        var surplus = acceptors.ExceptBy(target.Select(node => Of(node).Id), peer => peer.Id)
            .OrderBy(peer => _members.Exists(node => Of(node) == peer && Stays(node)))
            .ThenBy(peer => _members.Exists(node => Of(node) == peer && isActive(node)));
        return acceptors.Count > target.Count ? [.. acceptors.Except(surplus.Take(1))] : null;
    }

    private List<Peer> With(Peer added) => [.. acceptors.Where(peer => peer.Id != added.Id), added];

    private List<NodeId> FindTarget(int voterCount, int? acceptorCount)
    {
        var voters = ControlFiles.Voters(view);

        // The store grows from one voter to three in one step. The register must grow first; otherwise it could be lost with the
        // bootstrap node while a majority of the voters still has all data.
        var count = acceptorCount ?? (voters.Count == 1 && voterCount >= 3 ? 3 : voters.Count);
        var eligible = _members.FindAll(node => voters.Contains(node) || VoteEligibility.Qualifies(view, node));
        if (voters.Count == 1 && voterCount >= 3 && eligible.Except(voters).ToList() is [var second])
        {
            var third = _members.Except(eligible).Where(node => VoteEligibility.MayJoin(view, [second, node]));
            eligible = [.. eligible, .. third.OrderBy(node => (!isActive(node), !IsAcceptor(node))).Take(1)];
        }

        if (count != voters.Count && count > eligible.Count)
        {
            count = eligible.Count - 1 + (eligible.Count % 2);
        }

        if (count == voters.Count)
        {
            return [.. voters];
        }

        eligible = VoteEligibility.PreferDurable(view, eligible, count);
        var chosen = new QuorumPlanner(view).Choose(
            [], eligible.FindAll(IsCandidate), count, node => (!voters.Contains(node), !IsAcceptor(node)));
        return [.. chosen.Union(eligible.OrderBy(node => !IsAcceptor(node))).Take(count)];
    }

    private bool IsCandidate(NodeId node) => IsAcceptor(node)
        ? Stays(node) || !VoteEligibility.MayHandOver(view, node, HasVoterTimeout)
        : isActive(node) && VoteEligibility.IsAvailable(view, node);

    private Peer Of(NodeId node) => PeerOf(view, node)!.Value;

    private bool IsAcceptor(NodeId node) => acceptors.Any(peer => peer.Id == Of(node).Id);

    private bool Stays(NodeId node) => isActive(node) && !Departures.IsLeaving(view, node);
}
