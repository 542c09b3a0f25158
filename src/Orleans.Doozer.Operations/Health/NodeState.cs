using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>A node's role in its cluster.</summary>
internal enum NodeRole
{
    Leader,
    Voter,
    Follower,

    /// <summary>A non-voter that an operator demoted.</summary>
    Standby,

    /// <summary>An unreachable non-voter, which may never return.</summary>
    None,
}

/// <summary>A node's health status.</summary>
internal enum NodeHealth
{
    Healthy,

    /// <summary>The node lacks revisions that another node had before this one was queried.</summary>
    Behind,

    /// <summary>The node has not copied the store yet.</summary>
    Joining,

    /// <summary>The node does not vote until disk space is freed.</summary>
    DiskFull,

    /// <summary>The node's disk is slow, hung or damaged. The node has stopped voting, or may stop at any time.</summary>
    DiskFailing,

    /// <summary>The node detected a fatal error, and neither votes nor serves.</summary>
    Broken,

    /// <summary>The node is shutting down.</summary>
    Stopping,

    Unreachable,

    /// <summary>The node is an unreachable non-voter, and may have been retired long ago.</summary>
    Gone,
}

/// <summary>The state of one node, combined from its own report and those of the others.</summary>
/// <param name="Id">The node id, or an empty string for an address with no known node.</param>
/// <param name="Address">The client address, or an empty string if it is unknown.</param>
internal sealed record NodeState(string Id, string Address)
{
    internal NodeRole Role { get; init; }

    /// <summary>Gets the node's row of <see cref="NodeProblems"/>, or null if it has no problem.</summary>
    internal NodeProblem? Problem => NodeProblems.Find(this);

    internal NodeHealth Health =>
        !IsReachable && !Votes ? NodeHealth.Gone : Problem?.Health ?? (Lag > 0 ? NodeHealth.Behind : NodeHealth.Healthy);

    /// <summary>Gets why the node is unreachable or broken, why its disk is failing, or what it waits for.</summary>
    internal string Reason { get; init; } = "";

    /// <summary>Gets the number of revisions that the node lacks.</summary>
    internal long Lag { get; init; }

    /// <summary>Gets the information that the node published, or null if it has published none yet.</summary>
    internal NodeEntry? Entry { get; init; }

    /// <summary>Gets the node's current report, or null if it is unreachable.</summary>
    internal StatusReport? Report { get; init; }

    /// <summary>Gets whether the node votes on the next log slot.</summary>
    internal bool Votes { get; init; }

    internal bool IsReachable => Report is not null;

    /// <summary>Gets whether another node runs at this address, because the disk was replaced.</summary>
    internal bool IsReplaced { get; init; }

    /// <summary>Gets whether the node is running but rejects the observer's secret or certificate.</summary>
    internal bool RejectsCredentials { get; init; }

    /// <summary>Gets the id of the foreign cluster whose node runs at this address, or an empty string.</summary>
    internal string OtherCluster { get; init; } = "";

    /// <summary>Gets whether the node is running but cannot serve until other nodes do.</summary>
    internal bool IsWaiting => Problem == NodeProblems.Waiting;

    /// <summary>Gets how full the store is on this node, or null if that is unknown.</summary>
    internal StoreCapacity? Capacity => StoreUsage.Of(Report)?.Reported;

    /// <summary>Gets whether the store has reached one of this node's limits.</summary>
    internal bool LacksRoom => Report is { StoreFull: true };

    /// <summary>Gets whether the node has no room for a snapshot, so that deletes would fill its disk.</summary>
    internal bool NeedsDiskSpace => Report is { NeedsDiskSpace: true };

    /// <summary>Gets whether the node has no disk.</summary>
    internal bool IsInMemory => Report is { Journal: "memory" } || Entry is { IsInMemory: true };

    /// <summary>Gets the node's <c>--zone</c>, or an empty string if it has none.</summary>
    internal string Zone => Entry?.Zone ?? "";

    internal string Version => Report?.Version ?? Entry?.Version ?? "";

    internal string HostName => Report?.Hostname ?? Entry?.HostName ?? "";

    /// <summary>Gets the machine-readable name of the health status.</summary>
    internal string HealthName => Health switch
    {
        NodeHealth.Healthy => "healthy",
        NodeHealth.Behind => "behind",
        NodeHealth.Joining => "joining",
        NodeHealth.DiskFull => "disk-full",
        NodeHealth.DiskFailing => "disk-failing",
        NodeHealth.Broken => "broken",
        NodeHealth.Stopping => "stopping",
        NodeHealth.Unreachable => "unreachable",
        _ => "gone",
    };

    internal bool IsAt(ServerAddress address) =>
        ServerAddress.TryParse(Address, out ServerAddress own) && own == address;
}
