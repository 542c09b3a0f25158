using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>What a store's host and its helpers need from the node.</summary>
internal sealed class StoreHostServices(
    NodeIdentity identity, IGrainFactory grains, NodeLocator locator, IJournal journal, DoozerOptions options, TimeProvider time,
    ILogger logger, DoozerMetrics metrics, ulong seed, Action<Exception> onFault)
{
    public NodeId Self => identity.Self;

    /// <summary>The cluster; null until the node has created or joined one.</summary>
    public string? ClusterId => identity.ClusterId;

    public NodeIdentity Identity => identity;

    /// <summary>How this node names itself to others.</summary>
    public Envelope Envelope => new(ClusterId, Self);

    public IPeers Peers { get; init; } = new GrainPeers(grains, locator);

    /// <summary>Whether a node that stood still may go on; null where no other cluster can take the place of its own.</summary>
    public Func<Task<bool>>? MayGoOn { get; init; }

    /// <summary>Gets the store's directory grains. Without them, watches read the history after every write.</summary>
    public IDirectoryGrains? Directories { get; init; }

    public IGrainFactory Grains => grains;

    /// <summary>Where the nodes are.</summary>
    public NodeLocator Locator => locator;

    public IJournal Journal => journal;

    public DoozerOptions Options => options;

    public TimeProvider Time => time;

    public ILogger Logger => logger;

    public DoozerMetrics Metrics => metrics;

    public ulong Seed => seed;

    public Action<Exception> OnFault => onFault;
}
