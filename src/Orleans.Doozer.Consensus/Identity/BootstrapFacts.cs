namespace Orleans.Doozer.Consensus.Identity;

/// <summary>A node's answer to a node that has no cluster.</summary>
/// <param name="Node">The answering node.</param>
/// <param name="ClusterId">Its cluster, or empty if it has none.</param>
/// <param name="Candidates">The bootstrap candidate that has its promise, if any.</param>
internal sealed record BootstrapAnswer(NodeId Node, string ClusterId, IReadOnlyList<(NodeId Node, string Address)> Candidates);

/// <summary>What a node without a cluster has learned in one round of questions.</summary>
/// <param name="Self">The asking node.</param>
/// <param name="Answers">The answers by address. Unreachable addresses are missing.</param>
internal sealed record BootstrapFacts(NodeId Self, IReadOnlyDictionary<string, BootstrapAnswer> Answers)
{
    /// <summary>Gets the other candidates that have a promise.</summary>
    public IEnumerable<(NodeId Node, string Address)> Rivals =>
        Answers.Values.SelectMany(answer => answer.Candidates).Where(candidate => candidate.Node != Self);

    /// <summary>Determines whether the asking node itself answered at an address.</summary>
    public bool IsOwn(string address) => Answers.TryGetValue(address, out var answer) && answer.Node == Self;

    /// <summary>Finds the cluster of the node at an address; null if it has none or is unreachable.</summary>
    public string? ClusterAt(string address) =>
        Answers.TryGetValue(address, out var answer) && answer.ClusterId.Length > 0 ? answer.ClusterId : null;
}
