using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Reads the <see cref="MemberFacts"/> that a new store inherits, from this node's copy of a store or a peer's.</summary>
internal static partial class InheritedFacts
{
    /// <summary>Returns the facts about a node in a local copy, or null if that copy cannot tell.</summary>
    public static MemberFacts? Read(ReplicaHost? host, NodeId node)
    {
        if (host?.Machine?.Current is not { } view)
        {
            return null;
        }

        // A copy that has not reached its own node's registration may be too old to show the disks.
        var hasDisks = VoteEligibility.HasDisks(view);
        var isConclusive = hasDisks || ControlFiles.Address(view, host.Self) is not null;
        return isConclusive ? new(hasDisks, VoteEligibility.IsExcluded(view, node)) : null;
    }

    /// <summary>Adds the facts about the asking node to a status.</summary>
    public static NodeStatus AddTo(NodeStatus status, ReplicaHost host, NodeId caller) => Read(host, caller) is { } facts
        ? status with { HasDurableMembers = facts.HasDisks, IsCallerStandby = facts.IsStandby }
        : status;

    /// <summary>Returns the facts in a peer's status, or null if it cannot tell.</summary>
    /// <remarks>A peer's own disk counts even if its copy does not show that disk yet.</remarks>
    public static MemberFacts? From(NodeStatus? status) => status switch
    {
        { HasJoined: true, Journal: "sqlite" } => new(HasDisks: true, status.IsCallerStandby),
        { HasDurableMembers: { } hasDisks } => new(hasDisks, status.IsCallerStandby),
        _ => null,
    };

    /// <summary>Determines whether this node is a standby in a store. Without a quorum, its own copy decides.</summary>
    public static async Task<bool> IsStandbyAsync(OpenStore store, CancellationToken cancellationToken)
    {
        if (store.Host.Machine is not null)
        {
            try
            {
                await store.Node.ReadAsync(DoozerRead.Linearizable, cancellationToken);
            }
            catch (DoozerUnavailableException exception)
            {
                // Another store may need this node's vote, and must not wait for this store's quorum.
                LogUnconfirmed(store.Services.Logger, store.Host.Store, exception.Message);
            }
        }

        return Read(store.Host, store.Host.Self) is { IsStandby: true };
    }

    [LoggerMessage(130, LogLevel.Information,
        "Store {Store} cannot confirm whether this node is a standby, so this node's own copy decides: {Reason}")]
    private static partial void LogUnconfirmed(ILogger logger, string store, string reason);
}
