using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>Formats node ids and ballots for JSON, where an absent one is null.</summary>
internal static class JsonNames
{
    public static string? Of(NodeId node) => node.IsNone ? null : node.Value;

    public static string? Of(Ballot ballot) => ballot == Ballot.Zero ? null : ballot.ToString();
}
