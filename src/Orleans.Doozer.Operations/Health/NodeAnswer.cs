using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>A node's status report, or the reason why there is none.</summary>
internal sealed record NodeAnswer(ServerAddress Address, StatusReport? Report, string Reason)
{
    /// <summary>Gets whether the node is running but rejected the secret, certificate or token.</summary>
    internal bool IsRefusal { get; init; }

    /// <summary>Gets whether another node is known to run at this address now.</summary>
    internal bool IsReplaced { get; init; }

    /// <summary>Gets the node's cluster id if it belongs to another cluster; otherwise an empty string.</summary>
    internal string OtherCluster { get; private init; } = "";

    /// <summary>Creates the answer for a node of another cluster, whose report is irrelevant to this one.</summary>
    internal static NodeAnswer FromOtherCluster(ServerAddress address, string clusterId) =>
        new(address, null, $"it belongs to cluster {clusterId}") { OtherCluster = clusterId };
}
