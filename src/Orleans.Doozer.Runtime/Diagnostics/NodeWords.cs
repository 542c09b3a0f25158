using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>What a node's host knows and its store does not; told with the node's status.</summary>
/// <param name="Notices">Sentences for the operator.</param>
/// <param name="RegisterKeepers">The ids of the nodes that keep the membership register.</param>
internal sealed record NodeWords(Func<IEnumerable<string>> Notices, Func<IEnumerable<string>> RegisterKeepers)
{
    /// <summary>Finds out at which members' addresses other nodes run now, because the disks there were replaced.</summary>
    public Func<CancellationToken, Task<IReadOnlyList<string>>> FindReplaced { get; init; } = _ => Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>Why the node at an address runs, and does not let this one in; null when that is not known.</summary>
    public Func<string, string?> WhyRefused { get; init; } = _ => null;

    /// <summary>The id of another cluster whose node runs at an address; null when none is known.</summary>
    public Func<string, string?> OtherClusterAt { get; init; } = _ => null;

    /// <summary>Whether a node does not answer. Without a majority nobody is declared dead.</summary>
    public Func<NodeId, bool> IsSilent { get; init; } = _ => false;

    /// <summary>Asks the other nodes whether this one's cluster still is the one, after it stood still.</summary>
    public Func<Task<bool>>? MayGoOn { get; init; }
}
