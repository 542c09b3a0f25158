using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>Counts the distinct voters of one configuration that approved one request.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Quorum(VotingConfiguration configuration)
{
    private readonly SortedSet<NodeId> _approvals = [];

    /// <summary>Gets the configuration whose voters count.</summary>
    public VotingConfiguration Configuration { get; } = configuration;

    /// <summary>Gets whether a majority has approved.</summary>
    public bool IsReached => _approvals.Count >= Configuration.QuorumSize;

    /// <summary>Determines whether <paramref name="node"/> has approved.</summary>
    public bool Has(NodeId node) => _approvals.Contains(node);

    /// <summary>Counts an approval. Non-voters and duplicates are ignored.</summary>
    /// <returns>Whether a majority has now approved.</returns>
    public bool Add(NodeId node)
    {
        if (Configuration.Contains(node))
        {
            _approvals.Add(node);
        }

        return IsReached;
    }
}
