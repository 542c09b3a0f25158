using Orleans.Doozer.Grains;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// A cluster as a connection sees it: an identity, a revision, and the writes that it has applied. Every running node has a
/// majority, because the other scenarios cover consensus.
/// </summary>
internal sealed class ModelCluster(string id, long revision)
{
    private readonly Dictionary<(Guid Client, long Sequence), Revision> _applied = [];

    public string Id => id;

    /// <summary>Gets whether it is an unrelated cluster at addresses of its own.</summary>
    public bool IsForeign => id == "foreign";

    /// <summary>Gets or sets the cluster whose backup it was restored from.</summary>
    public ModelCluster? RestoredFrom { get; set; }

    /// <summary>Gets or sets when one of its nodes last changed its condition.</summary>
    public TimeSpan ChangedAt { get; set; }

    /// <summary>Gets or sets a fault that strikes between the next write and its reply.</summary>
    public Action? AfterNextWrite { get; set; }

    public long Revision { get; private set; } = revision;

    public List<ModelNode> Nodes { get; } = [];

    public ReadStatus Status => new(DoozerErrorCode.None, null, new(Revision), Revision, id);

    public WriteReply Apply(WriteRequest request)
    {
        var key = (request.Id.Client, request.Id.Sequence);
        if (!_applied.TryGetValue(key, out var applied))
        {
            _applied[key] = applied = new(++Revision);
        }

        (var fault, AfterNextWrite) = (AfterNextWrite, null);
        fault?.Invoke();
        return new(DoozerErrorCode.None, null, applied, Revision);
    }
}

/// <summary>What a node does with connections and requests.</summary>
internal enum NodeCondition
{
    Healthy,
    Dead,

    /// <summary>It accepts connections, and handles its requests only after it has resumed.</summary>
    Frozen,
    Slow,
    Starting,
    RejectsCredentials,
}

/// <summary>One node of a <see cref="ModelCluster"/>.</summary>
internal sealed class ModelNode(ModelCluster cluster, string id, string address)
{
    private readonly List<Action> _backlog = [];

    public ModelCluster Cluster => cluster;

    public string Id => id;

    public string Address { get; set; } = address;

    public NodeCondition Condition { get; private set; }

    public List<ModelLink> Links { get; } = [];

    public void Become(NodeCondition condition)
    {
        Condition = condition;
        Action[] backlog = [.. _backlog];
        _backlog.Clear();
        if (condition is NodeCondition.Dead or NodeCondition.Starting or NodeCondition.RejectsCredentials)
        {
            Array.ForEach(Links.ToArray(), link => link.Break());
            return;
        }

        Array.ForEach(backlog, Run);
    }

    /// <summary>Handles a request now, or after a freeze, even if its connection has closed by then.</summary>
    public void Run(Action request)
    {
        if (Condition == NodeCondition.Frozen)
        {
            _backlog.Add(request);
        }
        else if (Condition is NodeCondition.Healthy or NodeCondition.Slow)
        {
            request();
        }
    }
}
