using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Replication;

/// <summary>The node-wide dependencies of a store's host and its helpers.</summary>
internal sealed class StoreHostServices(
    NodeIdentity identity, IGrainFactory grains, NodeLocator locator, IJournal journal, DoozerOptions options, TimeProvider time,
    ILogger logger, DoozerMetrics metrics, ulong seed, Action<Exception> onFault)
{
    public NodeId Self => identity.Self;

    /// <summary>Gets the cluster id, or null until the node has bootstrapped or joined a cluster.</summary>
    public string? ClusterId => identity.ClusterId;

    public NodeIdentity Identity => identity;

    /// <summary>Gets the envelope that identifies this node to its peers.</summary>
    public Envelope Envelope => new(ClusterId, Self);

    public IPeers Peers { get; init; } = new GrainPeers(grains, locator);

    /// <summary>Gets the node's memory budget, which all its stores share.</summary>
    public MemoryBudget Memory { get; init; } = new(options);

    /// <summary>Gets the timers that the node's stores share, or null if it has only one store.</summary>
    public SharedTicks? Ticks { get; init; }

    /// <summary>Gets the check after a long pause, or null if no other cluster can replace this one.</summary>
    public IResumeCheck? ResumeCheck { get; init; }

    /// <summary>Gets the store's directory grains. Without them, watches receive no new changes.</summary>
    public IDirectoryGrains? Directories { get; init; }

    public IGrainFactory Grains => grains;

    public NodeLocator Locator => locator;

    public IJournal Journal => journal;

    public DoozerOptions Options => options;

    public TimeProvider Time => time;

    public ILogger Logger => logger;

    public DoozerMetrics Metrics => metrics;

    public ulong Seed => seed;

    public Action<Exception> OnFault => onFault;
}
