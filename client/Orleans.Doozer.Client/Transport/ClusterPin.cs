using System.Collections.Concurrent;

namespace Orleans.Doozer;

/// <summary>How the cluster found at an address relates to the one that a client uses.</summary>
internal enum ClusterRelation
{
    /// <summary>It is the pinned cluster or was recovered from it, or no cluster is pinned yet.</summary>
    Own,

    /// <summary>The pinned cluster was recovered from it. Its old disks may still serve, and would lose every write.</summary>
    Superseded,

    /// <summary>It is unrelated, and the address never led to the pinned cluster.</summary>
    Foreign,

    /// <summary>It is unrelated, and at an address of the pinned cluster, as after a restore or a new bootstrap.</summary>
    Replacement,
}

/// <summary>
/// Pins a client to the first cluster that it meets, so that its writes never go to two. Both transports gather the facts and
/// let this class decide. It performs no I/O.
/// </summary>
internal sealed class ClusterPin
{
    private readonly ConcurrentDictionary<string, string> _acceptedAt = new(StringComparer.Ordinal);
    private volatile string? _cluster;
    private volatile string? _rejected;

    /// <summary>Gets the id of the pinned cluster, or null before the first connection.</summary>
    public string? Cluster => _cluster;

    /// <summary>Gets the addresses that last led to the pinned cluster.</summary>
    public IEnumerable<string> Addresses =>
        _acceptedAt.Where(entry => entry.Value == _cluster).Select(entry => entry.Key).Order(StringComparer.Ordinal);

    /// <summary>Classifies the cluster that was found at an address.</summary>
    public ClusterRelation Classify(string address, string cluster) => _cluster switch
    {
        null => ClusterRelation.Own,

        // The Go doozerd has no cluster id.
        _ when cluster.Length == 0 => ClusterRelation.Own,
        var own when own == cluster || ClusterIncarnation.Succeeds(cluster, own) => ClusterRelation.Own,
        var own when ClusterIncarnation.Succeeds(own, cluster) => ClusterRelation.Superseded,
        var own when _acceptedAt.GetValueOrDefault(address) == own => ClusterRelation.Replacement,
        _ => ClusterRelation.Foreign,
    };

    /// <summary>Pins a cluster, and records that an address leads to it.</summary>
    public void Accept(string address, string cluster)
    {
        if (cluster.Length > 0)
        {
            _acceptedAt[address] = _cluster = cluster;
        }
    }

    /// <summary>Determines whether <see cref="CheckReplacement"/> has rejected a cluster.</summary>
    public bool HasRejected(string cluster) => cluster == _rejected;

    /// <summary>
    /// Checks a replacement once the pinned cluster no longer answers. Its revisions must continue above those that the client
    /// has seen, as they do after a restore. A rejection is permanent, because a new cluster's revisions eventually pass any.
    /// </summary>
    /// <returns>Null if the client may use the replacement; otherwise, the error message.</returns>
    public string? CheckReplacement(string address, string cluster, Revision revision, Revision seen)
    {
        if (revision > seen && !HasRejected(cluster))
        {
            return null;
        }

        _rejected = cluster;
        return $"this is another store: the cluster at {address} was replaced by a new one ({cluster}). It is at revision "
            + $"{revision}, and this program has seen revision {seen}. Earlier writes are missing. If that is intended, restart "
            + "this program; otherwise, correct the address or restore a backup";
    }
}
