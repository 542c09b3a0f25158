namespace Orleans.Doozer;

/// <summary>Pins a client to one cluster, so that its writes never go to two. It performs no I/O.</summary>
internal sealed class ClusterPin(string? requiredName)
{
    /// <summary>The revision that a client reports for a replacement if it reads none, and accepts every replacement.</summary>
    public static readonly Revision AnyRevision = new(long.MaxValue);

    private const string Split = "the addresses lead to several clusters, which do not share data";
    private const string Remedy = "list the addresses of only one cluster";

    private readonly SortedSet<string> _addresses = new(StringComparer.Ordinal);
    private readonly HashSet<string> _rejected = [];
    private string _cluster = "";

    /// <summary>Determines whether a node is in the pinned cluster or in one that was recovered from it.</summary>
    public bool IsOwn(NodeInfo node) => _cluster.Length == 0 || node.ClusterId.Length == 0 || node.ClusterId == _cluster
        || ClusterIncarnation.Succeeds(node.ClusterId, _cluster);

    /// <summary>Pins a cluster, and records that an address leads to it.</summary>
    public void Accept(string name, string cluster)
    {
        if (cluster.Length == 0)
        {
            return;
        }

        if (cluster != _cluster && !ClusterIncarnation.Succeeds(cluster, _cluster))
        {
            _addresses.Clear();
        }

        _addresses.Add(name);
        _cluster = cluster;
    }

    /// <summary>Returns why the first answers do not identify one usable cluster, or null if they do.</summary>
    public string? CheckFirst(IReadOnlyList<NodeEndpoint> answers)
    {
        // A node that was down while its cluster was recovered reports the old cluster until it learns of the recovery.
        var clusters = answers.Where(answer => answer.Node.ClusterId.Length > 0)
            .Where(answer => !answers.Any(other => ClusterIncarnation.Succeeds(other.Node.ClusterId, answer.Node.ClusterId)))
            .GroupBy(answer => answer.Node.ClusterId, answer => answer.Name)
            .Select(cluster => $"{string.Join(", ", cluster)} to {cluster.Key}")
            .ToList();
        if (clusters.Count > 1)
        {
            return $"{Split}: {string.Join("; ", clusters)}; {Remedy}";
        }

        return answers.FirstOrDefault(answer => !HasRequiredName(answer.Node)) is { } misnamed
            ? $"the cluster at {misnamed.Name} is called '{misnamed.Node.ClusterName}', not '{requiredName}'; correct the "
                + "cluster name or the address"
            : null;
    }

    /// <summary>Determines whether another cluster may be a restore: it is at an address of the pinned one.</summary>
    public bool MayBeReplacement(NodeEndpoint answer) =>
        _addresses.Contains(answer.Name) && HasRequiredName(answer.Node) && !IsSuperseded(answer.Node)
        && !_rejected.Contains(answer.Node.ClusterId);

    /// <summary>
    /// Pins a replacement if its revisions continue above those that the client has seen, as they do after a restore. A rejection
    /// is permanent, because a new cluster's revisions eventually pass any. A replaced cluster is rejected too.
    /// </summary>
    public bool TryReplace(NodeEndpoint answer, Revision seen)
    {
        var continues = answer.Node.Revision > seen;
        _rejected.Add(continues ? _cluster : answer.Node.ClusterId);
        if (continues)
        {
            Accept(answer.Name, answer.Node.ClusterId);
        }

        return continues;
    }

    /// <summary>Describes why the client does not use a node that is not its own.</summary>
    public DialFailure Dismiss(NodeEndpoint answer, Revision seen)
    {
        var (node, cluster) = (answer.Node, answer.Node.ClusterId);
        if (IsSuperseded(node))
        {
            // Its old disks may still serve, and would lose every write.
            return new(FailureKind.NotReady, $"the cluster at {answer.Name} ({cluster}) was replaced by {_cluster}: start that "
                + "node with an empty data directory", Node: node);
        }

        if (_rejected.Contains(cluster) && _addresses.Contains(answer.Name))
        {
            return new(FailureKind.Rejected, $"this is another store: the cluster at {answer.Name} was replaced by a new one "
                + $"({cluster}). Its revisions do not continue above {seen}, which this program has seen, so earlier writes are "
                + "missing. Correct the address or restore a backup, or restart this program if that is intended", Node: node);
        }

        var own = string.Join(", ", _addresses.Except([answer.Name]).DefaultIfEmpty("earlier"));
        return new(FailureKind.OtherCluster, $"{Split}: {answer.Name} to {cluster}; {own} to {_cluster}; {Remedy}", Node: node);
    }

    private bool IsSuperseded(NodeInfo node) => ClusterIncarnation.Succeeds(_cluster, node.ClusterId);

    private bool HasRequiredName(NodeInfo node) => requiredName is null || requiredName == node.ClusterName;
}
