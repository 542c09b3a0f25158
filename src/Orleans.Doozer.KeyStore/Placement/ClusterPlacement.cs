using System.ComponentModel;
using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>A node's placement policy and store list. It derives each store's target from that store's state alone, so successive
/// leaders work toward the same target. All stores of a node share one instance, from any thread.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClusterPlacement
{
    private readonly IQuorumPlacementPolicy _policy;
    private readonly IReadOnlyList<string> _stores;
    private volatile Evaluation? _last;

    private ClusterPlacement(IQuorumPlacementPolicy policy, string[] stores)
    {
        (_policy, _stores) = (policy, Array.AsReadOnly(stores));
        var hash = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(string.Join('/', stores)));
        Fingerprint = string.Create(CultureInfo.InvariantCulture, $"{policy.Name}, {stores.Length} stores, {hash:x16}");
    }

    /// <summary>Gets the name of the policy.</summary>
    public string PolicyName => _policy.Name;

    /// <summary>Gets the text that the node records in <see cref="PlacementFiles.Fingerprint"/>.</summary>
    public string Fingerprint { get; }

    /// <summary>Creates the placement of a node. Returns null for one store under the default policy: there is no load to spread,
    /// so its voters and leader stay where they are.</summary>
    public static ClusterPlacement? Create(IQuorumPlacementPolicy policy, IEnumerable<string> stores)
    {
        string[] sorted = [.. stores.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        return sorted.Length == 1 && policy is BalancedPlacementPolicy ? null : new(policy, sorted);
    }

    /// <summary>Computes where a store should run.</summary>
    /// <param name="store">The name of the store.</param>
    /// <param name="view">The state of the store.</param>
    /// <param name="pause">The reason why rebalancing is paused, or null if it is not.</param>
    /// <returns>The target, or null if rebalancing is paused or no node is eligible.</returns>
    public PlacementTarget? FindTarget(string store, StoreView view, out string? pause)
    {
        var members = PlacementFiles.PresentMembers(view);
        pause = DescribeDisagreement(view, members);
        var candidates = members.FindAll(node => !ControlFiles.IsStandby(view, node));
        var voters = ControlFiles.Voters(view);
        var eligible = VoteEligibility.PreferDurable(view, candidates, voters.Count);
        if (pause is not null || eligible.Count == 0 || voters.Count == 0)
        {
            return null;
        }

        var nodes = eligible.ConvertAll(node => PlacementFiles.Describe(view, node));
        var evaluation = Evaluate(new(_stores, nodes.AsReadOnly(), Math.Min(voters.Count, nodes.Count)));
        pause = evaluation.Problem;
        if (evaluation.Placements?.GetValueOrDefault(store) is not { } placement)
        {
            return null;
        }

        // A pinned, departed or standby voter keeps its vote, and takes the place of the chosen acceptor that adds the least
        // spread. An in-memory voter does not: it may have got its vote only because a rollout had not reached all disks yet.
        var pinned = PlacementFiles.PinnedVoters(view);
        var kept = voters.Where(voter => pinned.Contains(voter) || !candidates.Contains(voter)).ToList();
        var chosen = new QuorumPlanner(view).Choose(
            kept, [.. placement.Acceptors.Except(kept)], voters.Count - kept.Count, node => node != placement.Leader);
        List<NodeId> acceptors = [.. kept, .. chosen];
        return new(acceptors, acceptors.Contains(placement.Leader) ? placement.Leader : NodeId.None, kept);
    }

    private string? DescribeDisagreement(StoreView view, List<NodeId> members)
    {
        var other = members.Find(node => RecordedBy(node) != Fingerprint);
        return other.IsNone
            ? null
            : $"node {other} records the placement '{RecordedBy(other)}', but this node has '{Fingerprint}'; "
                + "configure the same placement policy and the same stores on all silos";

        string? RecordedBy(NodeId node) => ControlFiles.Text(view, ControlFiles.NodeFile(node, PlacementFiles.Fingerprint));
    }

    // The stores of a node nearly always have the same members, so one evaluation serves all of them.
    private Evaluation Evaluate(PlacementRequest request)
    {
        if (_last is { } last && last.Request.AcceptorCount == request.AcceptorCount
            && last.Request.Nodes.SequenceEqual(request.Nodes))
        {
            return last;
        }

        try
        {
            return _last = new(request, PlacementValidator.Place(_policy, request), null);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // A faulty policy must not stop the replica. The node logs the problem, and the voters stay where they are.
            return _last = new(request, null, $"the placement policy '{_policy.Name}' failed: {exception.Message}");
        }
    }

    private sealed record Evaluation(PlacementRequest Request, Dictionary<string, StorePlacement>? Placements, string? Problem);
}
