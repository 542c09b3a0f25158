namespace Orleans.Doozer.Clustering;

/// <summary>What the register knows about the node that hosts it. The defaults apply without the server package.</summary>
internal sealed record RegisterHost
{
    /// <summary>Gets whether the node has moved its damaged journal aside, and has not joined again.</summary>
    public bool MustJoin { get; init; }

    /// <summary>Gets whether the node's journal belonged to a cluster before this start.</summary>
    public bool HasCluster { get; init; }

    /// <summary>Gets the settings that probably lack their intended effect.</summary>
    public IReadOnlyList<string> Doubts { get; init; } = [];

    /// <summary>Gets the source of the cluster's age. With it, the register decides itself whether it is displaced.</summary>
    public Func<TimeSpan?>? ClusterAge { get; init; }

    /// <summary>Gets the source of the reply to a <see cref="VotingRequest"/>.</summary>
    public Func<CancellationToken, Task<VotingReply>>? DescribeVoting { get; init; }

    /// <summary>Gets the function that persists a conflict before it fails the start.</summary>
    public Func<RegisterConfigurationException, Task> RecordConflict { get; init; } = _ => Task.CompletedTask;
}
