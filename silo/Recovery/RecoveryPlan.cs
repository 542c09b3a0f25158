using System.Globalization;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Doozer.Silo;

/// <summary>Another node of the cluster, and whether a node with a new disk answers at its address.</summary>
internal sealed record OtherNode(NodeId Node, string Address, bool IsReplaced);

/// <summary>The consequences of a recovery, which the operator confirms.</summary>
internal static class RecoveryPlan
{
    public static string Describe(SiloSettings settings, Survivors survivors, List<OtherNode> others, string file)
    {
        var stores = survivors.Stores;
        var text = new StringBuilder("Recovery creates a new cluster from this node's data.\n");
        foreach (var (node, path) in survivors.Copies)
        {
            text.Append(CultureInfo.InvariantCulture, $"Merged:   the data of node {node} in {path}.\n");
        }

        foreach (var store in stores)
        {
            var name = stores is [{ Name: "default" }] ? "" : $"store {store.Name}: ";
            text.Append(
                CultureInfo.InvariantCulture,
                $"Kept:     {name}{store.Files.Count()} files as of revision {store.View.Revision}.\n");
            if (store.View.Revision > store.Decided)
            {
                text.Append(CultureInfo.InvariantCulture,
                    $"          The changes after revision {store.Decided} may not have been acknowledged. They are kept.\n");
            }
        }

        text.Append(DescribeTokens(stores));
        var storeDamage = stores.SelectMany(store => store.Damage, (store, clause) => $"store {store.Name}: {clause}");
        foreach (var clause in survivors.Damage.Concat(storeDamage))
        {
            text.Append(CultureInfo.InvariantCulture, $"Damaged:  {clause}.\n");
        }

        text.Append("Missing:  in each store, all writes from the first one that these directories lack, even acknowledged ones.\n");
        text.Append("          If another node's disk survives, answer no, and add a copy of its directory with --survivor.\n");
        if (survivors.LossWarning is { } loss)
        {
            text.Append(CultureInfo.InvariantCulture, $"          {loss}.\n");
        }

        var known = stores.Select(store => store.Name).Concat(survivors.LostStores);
        if (SuccessorCluster.DescribeMissing(settings, known) is { } missing)
        {
            text.Append(CultureInfo.InvariantCulture, $"          {missing}.\n");
        }

        text.Append("Missing:  all locks and leases; their holders must acquire them again.\n");
        text.Append("Fenced permanently:\n");
        foreach (var other in others)
        {
            var state = survivors.Copies.ContainsKey(other.Node) ? "its data was read" : Describe(settings, other);
            text.Append(CultureInfo.InvariantCulture, $"          {other.Node}  {other.Address}  {state}\n");
        }

        text.Append(
            "          If they are only down or unreachable, answer no, and nothing is lost. After a yes, never start them on\n");
        text.Append("          their old data: they learn that they are fenced only from a running node of the new cluster.\n");
        if (settings.Embedded is { Address: null })
        {
            text.Append(
                "Required: all silos are stopped, and the membership table is empty. This command cannot check either.\n");
        }

        if (DescribeNodeList(settings) is { } list)
        {
            text.Append("Required: the other nodes must list this one, or they can bootstrap an empty cluster. Their list is:\n");
            text.Append(CultureInfo.InvariantCulture, $"          {list}\n");
        }

        text.Append(CultureInfo.InvariantCulture, $"Old data: stays in {file}, until you delete it.\n");
        return text.ToString();
    }

    /// <summary>Returns the setting with which empty nodes find this one, or null if they use no list.</summary>
    /// <remarks>This node's own list does not show whether the others have it, so they always get one.</remarks>
    public static string? DescribeNodeList(SiloSettings settings)
    {
        if (ListNodes(settings) is not { } nodes)
        {
            return null;
        }

        return $"{settings.Membership!.ListSetting}={string.Join(',', nodes)}";
    }

    /// <summary>Returns the addresses of this node and its listed peers, or null if the nodes use no list.</summary>
    public static List<string>? ListNodes(SiloSettings settings)
    {
        if (settings.Boot is not null || settings.Membership is not { Address: { } own } membership)
        {
            return null;
        }

        return [.. membership.Peers.Union([own])
            .Select(address => HostAddress.Parse(membership.ListSetting, address, 0).Minus(membership.ListOffset).ToString())];
    }

    // Only the default store's tokens are valid.
    private static string DescribeTokens(IReadOnlyList<SurvivingStore> stores) =>
        stores.Any(store => store.Name == DoozerOptions.DefaultStore)
            ? "Kept:     the access tokens ('doozer access').\n"
            : "Missing:  the access tokens; create them again with 'doozer access'.\n";

    private static string Describe(SiloSettings settings, OtherNode other)
    {
        if (settings.Embedded is { Address: null })
        {
            return "was not checked";
        }

        return other.IsReplaced ? "its disk was replaced" : "does not answer";
    }
}
