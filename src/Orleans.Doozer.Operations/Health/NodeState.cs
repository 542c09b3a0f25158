using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>What a node is in its cluster.</summary>
internal enum NodeRole
{
    Leader,
    Voter,
    Follower,

    /// <summary>A follower whose vote was taken by hand.</summary>
    Standby,

    /// <summary>It does not vote, and whether it will ever come back nobody can tell.</summary>
    None,
}

/// <summary>How a node is.</summary>
internal enum NodeHealth
{
    Healthy,

    /// <summary>It lacks revisions that another node had before it was asked.</summary>
    Behind,

    /// <summary>It has not copied the store yet.</summary>
    Joining,

    /// <summary>It gives no votes until there is room on its disk.</summary>
    DiskFull,

    /// <summary>It votes, but its disk is slow or reports errors: it may stop at any time.</summary>
    DiskFailing,

    /// <summary>It found itself broken, and neither votes nor serves.</summary>
    Broken,

    /// <summary>It was told to stop.</summary>
    Stopping,

    Unreachable,

    /// <summary>Unreachable, and no voter: perhaps retired long ago.</summary>
    Gone,
}

/// <summary>One node, as the others and its own word show it.</summary>
/// <param name="Id">Its id; empty for an address where no node is known.</param>
/// <param name="Address">Where clients find it; empty when nobody knows.</param>
internal sealed record NodeState(string Id, string Address)
{
    internal NodeRole Role { get; init; }

    /// <summary>Gets the node's row of <see cref="NodeProblems"/>, or null if it has no problem.</summary>
    internal NodeProblem? Problem => NodeProblems.Find(this);

    internal NodeHealth Health =>
        !IsReachable && !Votes ? NodeHealth.Gone : Problem?.Health ?? (Lag > 0 ? NodeHealth.Behind : NodeHealth.Healthy);

    /// <summary>Why it is unreachable, broken, or its disk failing; or what it waits for.</summary>
    internal string Reason { get; init; } = "";

    /// <summary>How many revisions it lacks.</summary>
    internal long Lag { get; init; }

    /// <summary>What it wrote about itself; null for a node that has not, yet.</summary>
    internal NodeEntry? Entry { get; init; }

    /// <summary>What it says now; null when it is unreachable.</summary>
    internal StatusReport? Report { get; init; }

    /// <summary>Whether it votes on the next slot of the log.</summary>
    internal bool Votes { get; init; }

    internal bool IsReachable => Report is not null;

    /// <summary>Whether another node runs at its address: its disk was replaced.</summary>
    internal bool IsReplaced { get; init; }

    /// <summary>Whether it runs, and has another secret or certificate than whoever asks.</summary>
    internal bool IsRefusal { get; init; }

    /// <summary>The id of another cluster whose node runs at its address; empty when there is none.</summary>
    internal string OtherCluster { get; init; } = "";

    /// <summary>Whether it runs, and cannot serve before other nodes do.</summary>
    internal bool Waits => Problem == NodeProblems.Waiting;

    /// <summary>Gets whether the store exceeds this node's size limit.</summary>
    internal bool LacksMemory => Report is { StoreFull: true };

    /// <summary>Where it is, as its <c>--zone</c> says; empty when it says nothing.</summary>
    internal string Zone => Entry?.Zone ?? "";

    internal string Version => Report?.Version ?? Entry?.Version ?? "";

    internal string HostName => Report?.Hostname ?? Entry?.HostName ?? "";

    /// <summary>What programs read as its state.</summary>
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
