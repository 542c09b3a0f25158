using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>What a node answered, or why it did not.</summary>
internal sealed record NodeAnswer(ServerAddress Address, StatusReport? Report, string Reason)
{
    /// <summary>Whether it runs, and wanted another secret, certificate or token.</summary>
    internal bool IsRefusal { get; init; }

    /// <summary>Whether another node is known to run there now.</summary>
    internal bool IsReplaced { get; init; }

    /// <summary>The id of the cluster that the node there belongs to, if it is another one; otherwise empty.</summary>
    internal string OtherCluster { get; private init; } = "";

    /// <summary>What a node of another cluster says of itself tells nothing about this one.</summary>
    internal static NodeAnswer OfOther(ServerAddress address, string clusterId) =>
        new(address, null, $"it belongs to cluster {clusterId}") { OtherCluster = clusterId };
}
