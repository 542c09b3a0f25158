using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>A cluster's client ports.</summary>
/// <param name="Uri">The addresses and the credentials that the application specified.</param>
/// <param name="GetCluster">Returns the cluster that the transport uses, with its members' client addresses, or null.</param>
internal sealed record ClientPorts(DoozerUri Uri, Func<NodeInfo?> GetCluster);
