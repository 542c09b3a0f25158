namespace Orleans.Doozer;

/// <summary>How a channel is addressed.</summary>
internal enum ChannelKind
{
    /// <summary>One of the channels that a client starts with.</summary>
    Initial,

    /// <summary>A channel with a spare grain key, which replaces another to reach a node that had none.</summary>
    Spare,

    /// <summary>A channel whose grain key names its node. It may take an extra hop, so it is only a fallback.</summary>
    Relay,

    /// <summary>A connection that the transport has opened to a known node.</summary>
    Connection,
}

/// <summary>Whether a channel reaches its node. It can fail while the node serves, because it may pass a gateway.</summary>
internal enum RouteState
{
    /// <summary>The channel has answered since the last failure of any node, or no node has failed yet.</summary>
    Open,

    /// <summary>A request has failed on this channel, or on one that may share its gateway.</summary>
    InDoubt,

    /// <summary>A ping or the last probe is overdue, or that probe has failed or found a node without a replica.</summary>
    Unresponsive,
}

/// <summary>What a client knows about one channel. All times are timestamps, and 0 means never.</summary>
/// <remarks>
/// Only <see cref="ChannelTable"/> changes a channel's health. Calls read it without a lock, because a stale value can only
/// misdirect a single attempt.
/// </remarks>
internal sealed class ChannelState(ChannelKind kind, int key)
{
    public ChannelKind Kind => kind;

    /// <summary>Gets the channel's number among those of its kind.</summary>
    public int Key => key;

    /// <summary>Gets or sets the transport's channel. An initial channel has none, as it is resolved on each use.</summary>
    public IStoreChannel? Opened { get; set; }

    /// <summary>Gets or sets the node's record, which all channels to that node share.</summary>
    public HealthRecord Health { get; set; } = new(id: null, HealthState.Serving);

    /// <summary>Gets the node that the channel leads to, or null until a probe has reported it.</summary>
    public string? Node => Health.Id;

    public RouteState Route { get; set; }

    /// <summary>Gets or sets when a call last received any reply, even a late one or a rejection.</summary>
    public long AnsweredAt { get; set; }

    /// <summary>Gets or sets when a call last received a reply that needed a majority.</summary>
    public long ServedAt { get; set; }

    public ProbeSchedule Probes { get; } = new();

    public bool IsUnresponsive => Route == RouteState.Unresponsive;

    public bool IsServing => Route == RouteState.Open && Health.IsServing;

    /// <summary>Gets whether the connection has missed a ping, which <see cref="Route"/> does not reflect yet.</summary>
    public bool IsNewlySuspected => !IsUnresponsive && Opened is IConnectedChannel { IsSuspected: true };

    /// <summary>Gets whether a large transfer may be delaying the channel's calls.</summary>
    public bool HasLargeTransfer => Opened is IConnectedChannel { HasLargeTransfer: true };

    /// <summary>Gets or sets whether the last write arrived directly at the leader.</summary>
    public bool IsAtLeader { get; set; }

    /// <summary>Gets or sets whether a write has used the channel since the leader last changed.</summary>
    public bool IsTried { get; set; }

    /// <summary>Returns when the channel last showed that it can complete a local read, or else any other call.</summary>
    public long ProgressedAt(bool isLocal) => isLocal ? AnsweredAt : ServedAt;

    /// <summary>Determines whether both channels are known to lead to the same node.</summary>
    public bool SharesNodeWith(ChannelState other) =>
        Health == other.Health || (IsAtLeader && other.IsAtLeader && (Node is null || other.Node is null));
}
