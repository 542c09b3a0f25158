namespace Orleans.Doozer.ClientSimulation;

/// <summary>Checks the calls of one client against the model clusters.</summary>
/// <param name="world">The run.</param>
/// <param name="callLimit">The time after which a call must have ended.</param>
/// <param name="isServing">Determines whether a cluster has had a healthy node at a seed address for a while.</param>
internal sealed class ConnectionCheck(World world, TimeSpan callLimit, Func<ModelCluster, bool> isServing)
{
    private readonly HashSet<string> _applied = [];
    private readonly HashSet<string> _reportedUnchanged = [];
    private readonly Dictionary<string, TimeSpan> _pending = [];
    private readonly HashSet<ModelCluster> _left = [];
    private long _seen;

    /// <summary>Gets the cluster that the client used last.</summary>
    public ModelCluster? Cluster { get; private set; }

    /// <summary>Gets the addresses at which the client has used <see cref="Cluster"/>.</summary>
    public HashSet<string> Addresses { get; } = [];

    public bool HasPendingCalls => _pending.Count > 0;

    /// <summary>
    /// Records that calls may use a node. A client may only move forward: to a cluster that it has not left, whose revisions
    /// continue above those that it has seen, and that was recovered from its own or has replaced it.
    /// </summary>
    public void Used(ModelLink link)
    {
        var node = link.Target;
        var cluster = node.Cluster;
        if (Cluster is not null && Cluster != cluster)
        {
            world.Count("moves to another cluster");
            _left.Add(Cluster);
            Addresses.Clear();
            var isReplacement = !Cluster.IsForeign && !cluster.IsForeign && !isServing(Cluster);
            var isRecovery = ClusterIncarnation.Succeeds(cluster.Id, Cluster.Id);
            Require(
                !_left.Contains(cluster) && cluster.Revision > _seen && (isRecovery || isReplacement),
                $"the client mixes the clusters {Cluster.Id} and {cluster.Id}");
        }

        Cluster = cluster;
        Addresses.Add(node.Address);
        if (link.Node.Revision is { Value: >= ClusterIncarnation.MinEpoch } raised)
        {
            Saw(raised);
        }
    }

    public void Saw(Revision revision) => _seen = Math.Max(_seen, revision.Value);

    public void Started(string call)
    {
        _pending.Add(call, world.Now);
        world.Scheduler.After(callLimit, () => Require(!_pending.ContainsKey(call), $"{call} has not ended after {callLimit}"));
    }

    public void Applied(string call)
    {
        _applied.Add(call);
        RequireUnchanged(call);
    }

    /// <param name="call">The call, which for a write is its path.</param>
    /// <param name="failure">The call's exception, or null if it succeeded.</param>
    /// <param name="hadHealthyNode">Determines whether the client has had a healthy node since a time.</param>
    public void Ended(string call, DoozerException? failure, Func<TimeSpan, bool> hadHealthyNode)
    {
        _pending.Remove(call, out var started);
        world.Note($"{call}: {failure?.Code}");
        world.Count($"calls with the result {failure?.Code ?? DoozerErrorCode.None}");
        if (hadHealthyNode(started))
        {
            world.Count("calls that had to succeed");
            Require(failure is null, $"{call} did not reach a healthy node: {failure?.Message}");
        }

        if (failure is not (null or DoozerOutcomeUnknownException))
        {
            _reportedUnchanged.Add(call);
            RequireUnchanged(call);
        }
    }

    private void RequireUnchanged(string call) => Require(
        !(_applied.Contains(call) && _reportedUnchanged.Contains(call)),
        $"{call} was applied, although nothing was to be changed");

    private void Require(bool holds, string violation)
    {
        if (!holds)
        {
            world.Fail(nameof(ConnectionCheck), violation);
        }
    }
}
