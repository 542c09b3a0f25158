using System.Security.Cryptography.X509Certificates;

namespace Orleans.Doozer.Gateway;

/// <summary>Options for serving the Doozer TCP protocol. Limits apply per connection unless stated otherwise.</summary>
public sealed class DoozerGatewayOptions
{
    /// <summary>The space that a frame may use in addition to the value, for the path, the tag and the other fields.</summary>
    public const int FrameOverheadBytes = 64 * 1024;

    /// <summary>Gets or sets the store that clients use. The default is <c>default</c>.</summary>
    public string Store { get; set; } = "default";

    /// <summary>Gets the other stores that .NET clients may select by name; empty by default. They are protected by the same
    /// secrets. Access tokens are valid only in <see cref="Store"/>.</summary>
    public IList<string> OtherStores { get; } = [];

    /// <summary>Gets or sets a callback that returns the IDs of the nodes that store the membership register, for STATUS. Null
    /// if the silos use another membership table.</summary>
    public Func<IEnumerable<string>>? MembershipKeepers { get; set; }

    /// <summary>Gets or sets a callback that returns the IDs of the reachable nodes, for STATUS. If null, all nodes that have
    /// joined count as reachable.</summary>
    public Func<IEnumerable<string>>? ReachableNodes { get; set; }

    /// <summary>Gets or sets a callback that returns operator notices for the node's status, one sentence each.</summary>
    public Func<IEnumerable<string>>? Notices { get; set; }

    /// <summary>Returns what the node waits for before it can serve, or null once it serves, for STATUS.</summary>
    internal Func<string?>? WaitReason { get; set; }

    /// <summary>Determines whether Orleans' ports also accept a client certificate that the listener has accepted.</summary>
    internal Func<X509Certificate2, bool> IsOrleansPeer { get; set; } = static _ => false;

    /// <summary>Gets or sets the secret that grants full access when sent with ACCESS. If it is null or empty, every client has
    /// full access.</summary>
    public string? ReadWriteSecret { get; set; }

    /// <summary>Gets or sets the secret that grants read access when sent with ACCESS. If it is null or empty, every client may
    /// read, as in the original Doozer.</summary>
    public string? ReadOnlySecret { get; set; }

    /// <summary>Gets or sets the number of wrong secrets that closes the connection. The default is 5.</summary>
    public int MaxFailedAccess { get; set; } = 5;

    /// <summary>Gets or sets the largest value that SET accepts. The default is 1 MiB.</summary>
    public int MaxValueBytes { get; set; } = 1024 * 1024;

    /// <summary>Gets or sets the largest frame, which is checked before any allocation. The default is 1 MiB plus 64
    /// KiB.</summary>
    public int MaxFrameBytes { get; set; } = (1024 * 1024) + FrameOverheadBytes;

    /// <summary>Gets or sets the maximum number of concurrent requests. At the limit, reading pauses until a response has been
    /// sent. The default is 1,024.</summary>
    public int MaxOutstanding { get; set; } = 1024;

    /// <summary>Gets or sets the maximum number of requests that wait for a future revision (WAIT, and reads at such a
    /// revision); further ones are rejected. They do not count toward <see cref="MaxOutstanding"/>, because they could then
    /// block the write that they wait for. The default is 4,096.</summary>
    public int MaxWaiting { get; set; } = 4096;

    /// <summary>Gets or sets the limit on waiting requests for all connections from one address. It applies to clients without
    /// an identity. The default is 16,384.</summary>
    public int MaxWaitingOfAddress { get; set; } = 16_384;

    /// <summary>Gets or sets the limit on waiting requests for all connections with one access token. Clients with the cluster
    /// secret are subject only to the node's limits. The default is 65,536.</summary>
    public int MaxWaitingOfToken { get; set; } = 65_536;

    /// <summary>Gets or sets the amount of unread response data at which a client is disconnected. The default is 64
    /// MiB.</summary>
    public long MaxUnsentBytes { get; set; } = 64L * 1024 * 1024;

    /// <summary>Gets or sets how long a client may read no responses before it is disconnected. The default is 30 s.</summary>
    public TimeSpan SendTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Gets or sets how long responses are still sent after a client half-closes the connection. Waits are canceled
    /// immediately. The default is 10 s.</summary>
    public TimeSpan DrainTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets or sets how long one call to the store waits for a change before it is repeated. The default is one
    /// minute.</summary>
    public TimeSpan MaxWait { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets or sets the idle time before the first TCP keepalive probe; three more follow at 10 s intervals. The
    /// default is 30 s.</summary>
    public TimeSpan KeepAlive { get; set; } = TimeSpan.FromSeconds(30);
}
