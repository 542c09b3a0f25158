using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>A row of <see cref="NodeProblems"/>: how to detect a problem, describe it and fix it.</summary>
internal sealed class NodeProblem
{
    private readonly Func<AffectedNodes, string>? _brief;

    /// <summary>Gets the test for the problem.</summary>
    public required Func<NodeState, bool> Affects { get; init; }

    /// <summary>Gets the state that the JSON documents report for an affected node.</summary>
    public required NodeHealth Health { get; init; }

    /// <summary>Gets the checks of <c>/readyz</c> or <c>/livez</c> that fail on an affected node.</summary>
    public HealthCheck[] Fails { get; init; } = [];

    /// <summary>Gets whether an affected node is unable to vote.</summary>
    public bool PreventsVoting { get; init; }

    /// <summary>Gets whether an affected node counts toward the quorum of a read, although it is unable to vote.</summary>
    public bool AnswersOnlyReads => PreventsVoting && Health is NodeHealth.DiskFull or NodeHealth.DiskFailing;

    /// <summary>Gets the STATE column of <c>doozer status</c> and <c>doozer members</c>.</summary>
    public required Func<NodeState, string> Column { get; init; }

    /// <summary>Gets a clause that names the nodes and their problem.</summary>
    public required Func<AffectedNodes, string> Description { get; init; }

    /// <summary>Gets the clause for one node in the last line of <c>doozer status</c>. The default is the description.</summary>
    public Func<AffectedNodes, string> Brief
    {
        get => _brief ?? Description;
        init => _brief = value;
    }

    /// <summary>Gets the operator's next step.</summary>
    public required Func<AffectedNodes, string> Remedy { get; init; }

    /// <summary>Gets whether the remedy already quotes <see cref="NodeState.Reason"/>.</summary>
    public bool RemedyQuotesReason { get; init; }

    /// <summary>Returns the problem, its cause and its remedy for one node.</summary>
    public string Explain(AffectedNodes node)
    {
        string cause = node.Reason.Length > 0 && !RemedyQuotesReason ? $" ({node.Reason})" : "";
        return $"{Brief(node)}{cause}. {Remedy(node)}";
    }
}

/// <summary>One or more nodes with the same problem, as the subject of a sentence.</summary>
/// <param name="Cluster">The cluster of the nodes.</param>
/// <param name="First">The node whose details the sentence quotes.</param>
/// <param name="Names">What the sentence calls each node.</param>
internal sealed record AffectedNodes(ClusterState Cluster, NodeState First, IReadOnlyList<string> Names)
{
    /// <summary>Gets the first node's reason, safe to print.</summary>
    public string Reason => ServerError.Printable(First.Reason);

    /// <summary>Gets "is" or "are".</summary>
    public string Are => Choose("is", "are");

    /// <summary>Names the nodes by their addresses.</summary>
    public static AffectedNodes ByAddress(ClusterState cluster, IEnumerable<NodeState> nodes)
    {
        List<NodeState> all = [.. nodes];
        return new(cluster, all[0], all.ConvertAll(cluster.NameOf));
    }

    /// <summary>Returns the singular or the plural form.</summary>
    public string Choose(string singular, string plural) => Names.Count == 1 ? singular : plural;

    /// <inheritdoc/>
    public override string ToString() => LostDisks.Join(Names);
}
