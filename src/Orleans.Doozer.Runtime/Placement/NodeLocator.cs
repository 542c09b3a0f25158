using System.ComponentModel;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>
/// Finds a node's silo: the active silo whose name is the node id, with the newest generation if an old process is still listed.
/// Orleans' membership is only a hint about which nodes are reachable; it never decides a quorum.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeLocator(
    IClusterMembershipService membership, ILocalSiloDetails? local = null, IClusterManifestProvider? manifests = null)
{
    private volatile SiloCache _cache = new(null, []);

    /// <summary>Returns the silo of the node in a grain's key. Each silo serves a directory's path key itself.</summary>
    /// <exception cref="DoozerUnavailableException">That node is not active now.</exception>
    public SiloAddress Locate(GrainId grain)
    {
        if (GrainOwner.Of(grain) is { } node)
        {
            return Find(node) ?? throw GrainOwner.NotActive(grain, node);
        }

        return FindNearest() ?? throw GrainOwner.NotFound("no node is currently active in this cluster");
    }

    /// <summary>Returns the silo of a node, or null if the node is not active.</summary>
    public SiloAddress? Find(string node)
    {
        // The result is cached because this runs for every message, and the membership changes only a few times a day.
        var snapshot = membership.CurrentSnapshot;
        var cache = _cache;
        if (!ReferenceEquals(cache.Snapshot, snapshot))
        {
            _cache = cache = new(snapshot, FindActive(snapshot));
        }

        return cache.Silos.GetValueOrDefault(node);
    }

    /// <summary>Lists the nodes that are currently active. A routing silo counts until its manifest has arrived.</summary>
    public IReadOnlyList<NodeId> ActiveNodes()
    {
        var nodes = new SortedSet<NodeId>();
        foreach (var member in membership.CurrentSnapshot.Members.Values)
        {
            if (member.Status == SiloStatus.Active && NodeId.TryParse(member.Name, out var node)
                && !SiloRoles.IsRouting(manifests?.Current, member.SiloAddress))
            {
                nodes.Add(node);
            }
        }

        return [.. nodes];
    }

    /// <summary>Lists the active nodes that a client may call. A silo without a manifest may be a routing silo.</summary>
    internal IEnumerable<NodeId> ConfirmedNodes()
    {
        var known = manifests?.Current.Silos;
        return ActiveNodes().Where(node => known is null || (Find(node.Value) is { } silo && known.ContainsKey(silo)));
    }

    /// <summary>Updates this silo's view of the membership to at least a version of the table.</summary>
    internal ValueTask RefreshAsync(TableVersion version, CancellationToken cancellationToken) =>
        membership.Refresh(new(version.Version), cancellationToken);

    /// <summary>Returns this silo, or another active one while this one is starting or stopping.</summary>
    private SiloAddress? FindNearest()
    {
        if (local is not null && local.SiloAddress.Equals(Find(local.Name)))
        {
            return local.SiloAddress;
        }

        return ActiveNodes().Select(node => Find(node.Value)).FirstOrDefault();
    }

    private static Dictionary<string, SiloAddress> FindActive(ClusterMembershipSnapshot snapshot)
    {
        var silos = new Dictionary<string, SiloAddress>(StringComparer.Ordinal);
        foreach (var member in snapshot.Members.Values)
        {
            if (member.Status == SiloStatus.Active
                && (!silos.TryGetValue(member.Name, out var newest) || member.SiloAddress.Generation > newest.Generation))
            {
                silos[member.Name] = member.SiloAddress;
            }
        }

        return silos;
    }

    private sealed record SiloCache(ClusterMembershipSnapshot? Snapshot, Dictionary<string, SiloAddress> Silos);
}
