using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>The dependencies of a store on one node. None of them needs a silo, so simulations can supply their own.</summary>
internal sealed record ReplicaServices(
    NodeIdentity Identity, IPeers Peers, IJournal Journal, DoozerOptions Options, TimeProvider Time, ILogger Logger,
    DoozerMetrics Metrics, Action<Exception> OnFault)
{
    public NodeId Self => Identity.Self;

    /// <summary>Gets the cluster id, or null until the node has bootstrapped or joined a cluster.</summary>
    public string? ClusterId => Identity.ClusterId;

    /// <summary>Gets the envelope that identifies this node to its peers.</summary>
    public Envelope Envelope => new(ClusterId, Self) { Silo = Silo?.Address };

    /// <summary>Gets the node's silo, or null in a simulation.</summary>
    public CallingSilo? Silo { get; init; }

    /// <summary>Gets the record of the voters that do not answer this node.</summary>
    public PeerLinks Links { get; } = new();

    /// <summary>Gets the node's memory budget, which all its stores share.</summary>
    public MemoryBudget Memory { get; init; } = new(Options);

    /// <summary>Gets the files' share of the node's disk, and how all its stores use it.</summary>
    public CapacityShare DiskShare => Memory.Disk.ShareOf(Journal.Space, DiskLimit.None);

    /// <summary>Gets the timers that the node's stores share, or null if it has only one store.</summary>
    public SharedTicks? Ticks { get; init; }

    /// <summary>Gets the check after a long pause, or null if no other cluster can replace this one.</summary>
    public IResumeCheck? ResumeCheck { get; init; }

    /// <summary>Gets the source of each loaded replica's seed, which varies its election timeouts.</summary>
    public Func<ulong> NewSeed { get; init; } = () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
}
