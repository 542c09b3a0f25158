using Orleans.Doozer.Security;

namespace Orleans.Doozer.Server;

/// <summary>The host's settings on which a self-replacement depends. A host provides them only if the option is on.</summary>
/// <param name="Peers">The register addresses on the node list, without the node's own.</param>
/// <param name="Identity">The credentials of the membership register, or null.</param>
internal sealed record ReplacementSettings(IReadOnlyList<string> Peers, ClusterIdentity? Identity)
{
    /// <summary>Gets the cluster's name, or null if the host knows it only once the journal is open.</summary>
    public string? ClusterName { get; init; }

    public bool HasDoubts { get; init; }

    /// <summary>Gets whether a restore or a recovery is requested.</summary>
    public bool IsRestoring { get; init; }
}
