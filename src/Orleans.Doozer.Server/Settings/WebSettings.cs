using System.Net;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Server;

/// <summary>The settings of the web UI.</summary>
/// <param name="Name">The address as it was written.</param>
/// <param name="Address">The resolved listen address.</param>
/// <param name="IsDefault">Whether the address is the default. If that is in use, the node runs without a web UI.</param>
/// <param name="AllowRemote">Whether other machines may read without signing in.</param>
/// <param name="HostNames">Additional host names that the web UI accepts.</param>
internal sealed record WebSettings(
    ServerAddress Name, IPEndPoint Address, bool IsDefault, bool AllowRemote, IReadOnlyList<string> HostNames)
{
    /// <summary>Gets whether the web UI's host sends the metrics to the collector that the environment names.</summary>
    public bool PushesMetrics { get; init; } = true;
}
