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
}

/// <summary>What a client knows about one channel. All times are timestamps, and 0 means never.</summary>
/// <remarks>Calls read these properties without a lock. A stale value can only misdirect a single attempt.</remarks>
internal sealed class ChannelState(ChannelKind kind, int key)
{
    public ChannelKind Kind => kind;

    /// <summary>Gets the channel's number among those of its kind.</summary>
    public int Key => key;

    /// <summary>Gets or sets the transport's channel, once a spare key or a relay has been opened.</summary>
    public IStoreChannel? Opened { get; set; }

    /// <summary>Gets or sets the node that the channel leads to, or null until a probe has reported it.</summary>
    public string? Node { get; set; }

    /// <summary>Gets or sets when a call last received any reply, even a late one or a rejection.</summary>
    public long AnsweredAt { get; set; }

    /// <summary>Gets or sets when the request was sent that last showed the channel to work.</summary>
    public long ConfirmedAt { get; set; }

    /// <summary>Gets or sets when the channel was excluded, or 0 if it is not.</summary>
    public long ExcludedAt { get; set; }

    public long ProbedAt { get; set; }

    public bool IsProbing { get; set; }

    /// <summary>Gets or sets whether the channel may have moved or failed since its last probe.</summary>
    public bool NeedsProbe { get; set; }

    /// <summary>Gets or sets whether the last probe is overdue, has failed, or found a node that cannot serve.</summary>
    public bool IsUnresponsive { get; set; }

    public bool IsHealthy => ExcludedAt == 0 && !IsUnresponsive;

    /// <summary>Gets or sets whether the last write arrived directly at the leader.</summary>
    public bool IsAtLeader { get; set; }

    /// <summary>Gets or sets whether a write has used the channel since the leader last changed.</summary>
    public bool IsTried { get; set; }

    /// <summary>Determines whether both channels are known to lead to the same node.</summary>
    public bool SharesNodeWith(ChannelState other) =>
        this == other || (Node is not null && Node == other.Node) || (IsAtLeader && other.IsAtLeader);
}
