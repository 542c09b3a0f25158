using System.Collections.Immutable;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.TestingHost;

/// <summary>The network faults of one store.</summary>
/// <param name="Isolated">The nodes that neither other nodes nor external clients reach.</param>
/// <param name="SeparatesAll">Whether no node reaches another, although clients reach them.</param>
internal sealed record Partitions(ImmutableHashSet<NodeId> Isolated, bool SeparatesAll)
{
    public static Partitions None { get; } = new([], SeparatesAll: false);

    public bool IsEmpty => !SeparatesAll && Isolated.IsEmpty;

    public bool Separates(NodeId from, NodeId to) =>
        from != to && (SeparatesAll || Isolated.Contains(from) || Isolated.Contains(to));
}
