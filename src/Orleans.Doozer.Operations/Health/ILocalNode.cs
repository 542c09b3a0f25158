using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Operations.Health;

/// <summary>The facts that a node knows about itself when it answers a probe.</summary>
internal interface ILocalNode
{
    /// <summary>Gets whether the node's silo is running.</summary>
    bool IsServing { get; }

    /// <summary>Gets why the node is not serving, if that is known.</summary>
    string? Reason { get; }

    /// <summary>Gets the node's status, or null if it is not serving.</summary>
    StatusReport? Report { get; }

    /// <summary>Gets the latest summary of the cluster's health, or null if there is none.</summary>
    HealthSummary? Cluster { get; }

    bool KnowsLeader { get; }

    /// <summary>Gets the number of slots that the node knows to be decided but has not applied.</summary>
    long UnappliedSlots { get; }

    /// <summary>Gets when the node's certificate expires, or null if it has none.</summary>
    DateTimeOffset? CertificateExpiry { get; }

    DateTimeOffset Now { get; }

    /// <summary>Gets how long <see cref="IsReplicaStalledAsync"/> and <see cref="ReadQuorumAsync"/> wait.</summary>
    TimeSpan Timeout { get; }

    /// <summary>Determines whether a serving node's replica fails to run a step in time.</summary>
    Task<bool> IsReplicaStalledAsync();

    /// <summary>Performs a linearizable read, if the node is serving.</summary>
    Task<QuorumRead> ReadQuorumAsync();
}

/// <summary>The outcome of a linearizable read. The default value reports no failure.</summary>
internal readonly record struct QuorumRead(bool TimedOut = false, string? Error = null);
