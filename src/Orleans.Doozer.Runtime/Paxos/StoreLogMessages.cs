using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Paxos;

internal static partial class StoreLogMessages
{
    [LoggerMessage(1, LogLevel.Information, "Store {Store}: the leader is {Leader}, ballot {Ballot}")]
    public static partial void LeaderChanged(ILogger logger, string store, NodeId leader, Ballot ballot);

    [LoggerMessage(15, LogLevel.Warning, "Store {Store}: no leader for 10 s; writes wait until one is elected. "
        + "A majority of {Voters} must be able to reach each other. {Advice}")]
    public static partial void LeaderMissing(ILogger logger, string store, VotingConfiguration voters, string advice);

    [LoggerMessage(2, LogLevel.Critical, "Store {Store}: this node has stopped voting and serving: {Reason}")]
    public static partial void Faulted(ILogger logger, Exception? exception, string store, string reason);

    [LoggerMessage(3, LogLevel.Debug, "Store {Store}: lost a message to or from node {Node}: {Reason}")]
    public static partial void MessageLost(ILogger logger, string store, NodeId node, string reason);

    [LoggerMessage(4, LogLevel.Information, "Store {Store}: bootstrapped cluster {Cluster}; node {Node} is its first voter")]
    public static partial void Bootstrapped(ILogger logger, string store, string? cluster, NodeId node);

    [LoggerMessage(21, LogLevel.Warning, "Store {Store}: this silo bootstrapped a new store "
        + "and cannot tell whether other silos already have one: {Reason}. "
        + "If there are other silos, {Advice}, and start this one with an empty data directory")]
    public static partial void BootstrappedAlone(ILogger logger, string store, string reason, string advice);

    [LoggerMessage(24, LogLevel.Error, "The stores cannot be replicated to all silos, because they belong to different "
        + "clusters ({Clusters}). An earlier version could cause this when empty silos started together. Copy the data that you "
        + "need through the silos that serve it. Then stop all silos, move all their data directories away, empty Orleans' "
        + "membership table if it is in a database, and start the silos again")]
    public static partial void Split(ILogger logger, string clusters);

    [LoggerMessage(25, LogLevel.Warning, "Store {Store}: this node neither serves it nor votes in it, because it is in the data "
        + "directory but not in the list of stores. Its data is kept. To serve it, add it to Stores (doozerd: --stores)")]
    public static partial void Unlisted(ILogger logger, string store);

    [LoggerMessage(5, LogLevel.Information, "Store {Store}: node {Node} restarted at slot {Slot}, revision {Revision}")]
    public static partial void Continued(ILogger logger, string store, NodeId node, Slot slot, Revision revision);

    [LoggerMessage(26, LogLevel.Information, "Store {Store}: its grain was reactivated; the replica restarts at slot {Slot}")]
    public static partial void Reloaded(ILogger logger, string store, Slot slot);

    [LoggerMessage(6, LogLevel.Information, "Store {Store}: node {Node} has no data yet; looking for a node to copy it from")]
    public static partial void Joining(ILogger logger, string store, NodeId node);

    [LoggerMessage(7, LogLevel.Information, "Store {Store}: copying the data from node {Node}")]
    public static partial void SnapshotFetching(ILogger logger, string store, NodeId node);

    [LoggerMessage(8, LogLevel.Information, "Store {Store}: copied a snapshot of {Bytes} bytes; catching up from slot {Slot}")]
    public static partial void SnapshotInstalled(ILogger logger, string store, long bytes, Slot slot);

    [LoggerMessage(9, LogLevel.Warning, "Store {Store}: could not copy or save a snapshot; retrying: {Reason}")]
    public static partial void SnapshotFailed(ILogger logger, string store, string reason);

    [LoggerMessage(14, LogLevel.Information, "Store {Store}: waiting to copy the data: {Reason}")]
    public static partial void SnapshotWaits(ILogger logger, string store, string reason);

    [LoggerMessage(10, LogLevel.Information, "Store {Store}: saved a snapshot up to slot {Slot}")]
    public static partial void SnapshotSaved(ILogger logger, string store, Slot slot);

    [LoggerMessage(11, LogLevel.Information, "Store {Store}: the voters are {Voters}")]
    public static partial void VotersChanged(ILogger logger, string store, VotingConfiguration? voters);

    [LoggerMessage(12, LogLevel.Debug, "Store {Store}: could not write this node's files below /ctl/node; retrying: {Reason}")]
    public static partial void RegistrationFailed(ILogger logger, string store, string reason);

    [LoggerMessage(16, LogLevel.Error,
        "Could not mark the data directory as fenced. Do not start a node from it again: {Reason}")]
    public static partial void FenceFailed(ILogger logger, string reason);

    [LoggerMessage(17, LogLevel.Error, "Store {Store}: the disk is failing, and this node may have to stop: {Problem}")]
    public static partial void DiskFails(ILogger logger, string store, string problem);

    [LoggerMessage(18, LogLevel.Information, "Store {Store}: the disk has recovered")]
    public static partial void DiskRecovered(ILogger logger, string store);

    [LoggerMessage(40, LogLevel.Error, "Store {Store}: {Problem}")]
    public static partial void Damaged(ILogger logger, string store, string problem);

    [LoggerMessage(41, LogLevel.Warning, "Store {Store}: the damaged data is repaired, and nothing was lost. Check the disk")]
    public static partial void Repaired(ILogger logger, string store);

    [LoggerMessage(42, LogLevel.Debug, "Store {Store}: could not read the log for node {Node}, which retries: {Reason}")]
    public static partial void ReadFailed(ILogger logger, string store, NodeId node, string reason);

    [LoggerMessage(13, LogLevel.Warning,
        "Store {Store}: rejected an invalid message from node {Node}: {Reason}. Check whether that node is faulty or "
        + "compromised. Similar warnings are suppressed for one minute")]
    public static partial void Refused(ILogger logger, string store, NodeId node, string reason);

    [LoggerMessage(22, LogLevel.Debug, "Store {Store}: could not record it in the membership table; retrying: {Reason}")]
    public static partial void NotEntered(ILogger logger, string store, string reason);

    [LoggerMessage(23, LogLevel.Debug, "Store {Store}: node {Node} does not have it: {Reason}")]
    public static partial void HasNoStore(ILogger logger, string store, NodeId node, string reason);

    [LoggerMessage(19, LogLevel.Warning,
        "Store {Store}: waiting for the membership table, which records whether the store exists: {Reason}")]
    public static partial void TableSilent(ILogger logger, string store, string reason);
}
