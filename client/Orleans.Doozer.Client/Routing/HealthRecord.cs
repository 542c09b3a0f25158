namespace Orleans.Doozer;

/// <summary>Whether a node serves. Only a reply that needed a majority shows that it does.</summary>
internal enum HealthState
{
    /// <summary>The node has served since the last failure of any node, or no node has failed yet.</summary>
    Serving,

    /// <summary>Another node has failed, and this one may be on the same side of a partition.</summary>
    InDoubt,

    /// <summary>The node has served a probe, but its exclusion continues, because it may still reject other requests.</summary>
    Recovering,

    /// <summary>The node has lost or rejected a call.</summary>
    Failed,

    /// <summary>The node has answered a probe, but not the probe's linearizable read.</summary>
    Isolated,
}

/// <summary>What a client observes about a node.</summary>
internal enum NodeEvent
{
    /// <summary>The node has served a call, or a probe that was sent after its exclusion.</summary>
    Served,

    /// <summary>The node has served a probe during its exclusion.</summary>
    ServedWhileExcluded,

    /// <summary>The node has served a request that was sent before the last failure of any node.</summary>
    ServedBeforeDoubt,
    OtherNodeFailed,
    RequestFailed,
    MajorityMissed,

    /// <summary>The node has lost or rejected a watch. The cause may be the watch's own, so the state does not change.</summary>
    WatchFailed,
}

/// <summary>
/// A client's only record of a node's health, which calls, watches and health checks share. Only <see cref="ChannelTable"/>
/// changes it. All times are timestamps, and 0 means never.
/// </summary>
/// <param name="id">The node's ID, or null for the unknown node of a channel that no probe has answered yet.</param>
/// <param name="state">The initial state.</param>
internal sealed class HealthRecord(string? id, HealthState state)
{
    public string? Id => id;

    public HealthState State { get; private set; } = state;

    /// <summary>Gets when the latest request was sent that the node has served.</summary>
    public long ConfirmedAt { get; private set; }

    /// <summary>Gets when the node last failed. A client returns to the nodes in this order.</summary>
    public long FailedAt { get; private set; }

    /// <summary>Gets when the node last lost or rejected a watch.</summary>
    public long WatchFailedAt { get; private set; }

    public bool IsServing => State is HealthState.Serving or HealthState.Recovering;

    public bool HasFailed => State is HealthState.Failed or HealthState.Isolated;

    public bool IsExcluded => HasFailed || State == HealthState.Recovering;

    /// <summary>Returns the state after an event. This is the table of all transitions.</summary>
    public static HealthState Next(HealthState state, NodeEvent observed) => (state, observed) switch
    {
        (_, NodeEvent.Served) => HealthState.Serving,
        (HealthState.InDoubt, NodeEvent.ServedWhileExcluded) => HealthState.Serving,
        (HealthState.Failed or HealthState.Isolated, NodeEvent.ServedWhileExcluded) => HealthState.Recovering,
        (HealthState.Failed or HealthState.Isolated, NodeEvent.ServedBeforeDoubt) => HealthState.InDoubt,
        (HealthState.Serving, NodeEvent.OtherNodeFailed) => HealthState.InDoubt,
        (HealthState.Recovering, NodeEvent.OtherNodeFailed) => HealthState.Failed,
        (not HealthState.Isolated, NodeEvent.RequestFailed) => HealthState.Failed,
        (_, NodeEvent.MajorityMissed) => HealthState.Isolated,
        _ => state,
    };

    /// <summary>Applies an event that was observed at a timestamp.</summary>
    public void Apply(NodeEvent observed, long at)
    {
        State = Next(State, observed);
        if (observed is NodeEvent.RequestFailed or NodeEvent.MajorityMissed)
        {
            FailedAt = Math.Max(FailedAt, at);
        }
        else if (observed == NodeEvent.WatchFailed)
        {
            WatchFailedAt = at;
        }
    }

    /// <summary>Records a served request. Calls race here without a lock, which at worst keeps a slightly older time.</summary>
    public void Confirm(long sentAt) => ConfirmedAt = Math.Max(ConfirmedAt, sentAt);
}
