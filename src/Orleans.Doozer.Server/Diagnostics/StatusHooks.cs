using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>Adds the node's warnings and the membership register's knowledge to the status of its stores.</summary>
internal static class StatusHooks
{
    public static HostHooks Create(IServiceProvider provider, Func<IEnumerable<string>> hostNotices)
    {
        var settings = provider.GetRequiredService<NodeSettings>();
        var viewer = provider.GetService<ViewerNode>();

        // The stores depend on the hooks, so they are resolved lazily. The hooks may also be called while the silo stops.
        var stores = new Lazy<IStoreNodes>(provider.GetRequiredService<IStoreNodes>);
        var copies = new Lazy<SoleCopyMonitor>(provider.GetRequiredService<SoleCopyMonitor>);
        if (provider.GetService<RegisterNode>() is not { } register)
        {
            return new(Notices, () => []) { WebUrl = WebUrl };
        }

        return new(Notices, () => register.Acceptors.Select(acceptor => acceptor.Node.Value))
        {
            WebUrl = WebUrl,
            FindReplaced = async cancellationToken =>
                [.. (await register.Peers.SurveyAcceptorsAsync(cancellationToken)).Replaced.Select(AddressOf)],
            IsUnresponsive = node => register.Peers.IsUnresponsive(Find(member => member.Node == node)?.RegisterId ?? node),
            GetRejectionReason = address => register.Peers.GetRejectionReason(NameOf(address)),
            OtherClusterAt = address => register.Peers.OtherClusterAt(NameOf(address)),
        };

        string? WebUrl() => viewer?.WebUrl;

        IStoreNode Store() => stores.Value.Get(settings.Stores[0]);

        IEnumerable<string> Notices() => NodeNotices.Of(settings, Store()).Concat(copies.Value.Notices).Concat(hostNotices());

        Member? Find(Func<Member, bool> matches) =>
            Store() is { HasJoined: true } store ? ListMembers(store.Current, register).FirstOrDefault(matches) : null;

        string NameOf(string address) => Find(member => member.Address == address)?.RegisterName ?? address;

        string AddressOf(string name) => Find(member => member.RegisterName == name)?.Address ?? name;
    }

    private static IEnumerable<Member> ListMembers(StoreView view, RegisterNode register) =>
        from node in ControlFiles.Nodes(view)
        join acceptor in register.Acceptors on RegisterPlan.PeerOf(view, node)?.Id equals acceptor.Node.Value
        select new Member(node, ControlFiles.Address(view, node), acceptor.Node, register.Options.NameOf(acceptor.Address));

    /// <summary>A node as the store and the register know it. For an embedded silo, the two can differ.</summary>
    private sealed record Member(NodeId Node, string? Address, NodeId RegisterId, string RegisterName);
}
