using System.Net;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering;

/// <summary>Configures a <see cref="RegisterNode"/>.</summary>
public class RegisterNodeOptions
{
    /// <summary>Gets or sets the id of this node.</summary>
    public NodeId Self { get; set; }

    /// <summary>
    /// Gets or sets the cluster id. A bootstrap node needs a new id. Other nodes learn it from their storage or from a peer,
    /// and refuse to start if it differs from this value.
    /// </summary>
    public string? ClusterId { get; set; }

    /// <summary>Gets or sets the cluster's name, which must be the same on all its nodes.</summary>
    public string ClusterName { get; set; } = "local";

    /// <summary>Gets or sets the listen endpoint. Port 0 selects a free port.</summary>
    public IPEndPoint? ListenEndpoint { get; set; }

    /// <summary>Gets or sets the <c>host:port</c> at which peers reach the node. The default is the listen endpoint.</summary>
    public string? AdvertisedAddress { get; set; }

    /// <summary>
    /// Gets the register addresses (<c>host:port</c>) of the cluster to join. All nodes can use the same list: once every
    /// listed node reports no cluster, the first one bootstraps it (<see cref="CreateCluster"/>). A node that is not on its own
    /// list never bootstraps.
    /// </summary>
    public IList<string> Attach { get; } = [];

    /// <summary>
    /// Gets or sets the function that creates the cluster id when this node bootstraps. Repeated calls must return the same id.
    /// If it is null, the node can only join.
    /// </summary>
    public Func<CancellationToken, Task<string>>? CreateCluster { get; set; }

    /// <summary>
    /// Gets or sets a callback that runs, possibly more than once, when a recovered or restored cluster has replaced this node's
    /// cluster. Restarting the node then fails with an exception for as long as that cluster is reachable.
    /// </summary>
    public Action? Replaced { get; set; }

    /// <summary>
    /// Gets or sets a callback that runs, possibly more than once, when no other node has joined this node's cluster and another
    /// cluster expects a member at its address. It receives that cluster's id and decides whether to stop this node. If it is
    /// null, this node never yields and never asks another node to yield.
    /// </summary>
    public Action<string>? Displaces { get; set; }

    /// <summary>Gets or sets whether the node belongs to a routing silo, which only joins.</summary>
    internal bool IsRouting { get; set; }

    /// <summary>Gets or sets the function that formats a register address for messages to the operator.</summary>
    public Func<string, string> NameOf { get; set; } = address => address;

    /// <summary>
    /// Gets or sets the function that discovers more addresses at each attempt; after an <see cref="IOException"/> the node
    /// waits and retries. A member also calls it when its acceptors have moved.
    /// </summary>
    public Func<CancellationToken, Task<IReadOnlyList<string>>>? Discover { get; set; }

    /// <summary>
    /// Gets or sets the credentials that authenticate nodes and clients. If it is null, anyone who can reach the ports has full
    /// access.
    /// </summary>
    public ClusterIdentity? Identity { get; set; }

    /// <summary>Gets or sets how to correct <see cref="Identity"/>, or null if it comes from doozerd's settings.</summary>
    internal string? CredentialsRemedy { get; set; }

    /// <summary>Gets or sets what to do if <see cref="ListenEndpoint"/> cannot be opened, for messages.</summary>
    internal string ListenRemedy { get; set; } = "Choose another address";

    /// <summary>Gets or sets the name under which the operator knows <see cref="Attach"/>, for messages.</summary>
    internal string ListSetting { get; set; } = "the list of UseDoozerClustering";

    /// <summary>Gets or sets whether the node is meant to have no peers, as on a developer's machine.</summary>
    internal bool IsStandalone { get; set; }

    /// <summary>
    /// Gets or sets whether addresses are reassigned among clusters. A remembered address then proves nothing, so only the nodes
    /// at <see cref="Attach"/> can affect this node's cluster identity. That is safe if the list names all nodes.
    /// </summary>
    internal bool HasDynamicPorts { get; set; }

    /// <summary>Gets or sets the storage of the node's votes. The default is memory. To keep them on disk, pass a directory to
    /// <c>UseDoozerClustering</c>, or assign <c>SqliteRegisterStorage.Open(directory)</c>.</summary>
    public IRegisterStorage Storage { get; set; } = new MemoryRegisterStorage();

    /// <summary>Gets or sets the connection timeout. A TLS handshake may then take four times as long.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Gets or sets the timeout of one call to a peer.</summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets or sets the timeout of a read or change, including retries.</summary>
    public TimeSpan OperationTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Returns one message for each invalid setting.</summary>
    public IEnumerable<string> Mistakes()
    {
        if (Self.IsNone)
        {
            yield return "Self is not set: give the node its NodeId.";
        }

        if (ListenEndpoint is null)
        {
            yield return "ListenEndpoint is not set: the membership register needs an address of its own to listen at.";
        }
        else if (AdvertisedAddress is null
            && (ListenEndpoint.Address.Equals(IPAddress.Any) || ListenEndpoint.Address.Equals(IPAddress.IPv6Any)))
        {
            yield return $"ListenEndpoint {ListenEndpoint} is a wildcard address: "
                + "set AdvertisedAddress to the one that others can reach.";
        }

        if (AdvertisedAddress is not null && !RegisterAddress.TryParse(AdvertisedAddress, out _, out _))
        {
            yield return $"AdvertisedAddress '{AdvertisedAddress}' is not an address: write host:port.";
        }

        foreach (var address in Attach.Where(address => !RegisterAddress.TryParse(address, out _, out _)))
        {
            yield return $"Attach '{DoozerUri.WithoutQuery(address)}' is not an address: write host:port.";
        }

        if (string.IsNullOrWhiteSpace(ClusterName))
        {
            yield return "ClusterName is empty.";
        }

        if (ConnectTimeout <= TimeSpan.Zero || CallTimeout <= TimeSpan.Zero || OperationTimeout < CallTimeout)
        {
            yield return "The timeouts must be positive, and OperationTimeout at least CallTimeout.";
        }
    }
}
