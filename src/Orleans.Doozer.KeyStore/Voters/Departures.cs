using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>The rules that keep a graceful stop from taking away a quorum that other nodes could keep.</summary>
/// <remarks>
/// A stopping node marks itself in the log, and keeps voting. The leader moves votes to unmarked nodes until those form a
/// quorum, and then approves the stop. The log orders marks and moves, so a node either sees its new vote or never gets it.
/// </remarks>
internal static class Departures
{
    private const int MaxRemoved = 256;
    private static readonly Glob RemovedFiles = Glob.Parse(ControlPaths.Removed + "/*");

    private static ReadOnlySpan<byte> Approved => "approved"u8;

    public static string MarkOf(NodeId node) => ControlFiles.NodeFile(node, NodeFileNames.Leaving);

    public static bool IsLeaving(StoreView view, NodeId node) => !view.Get(MarkOf(node)).Value.IsEmpty;

    public static bool IsApproved(StoreView view, NodeId node) => view.Get(MarkOf(node)).Value.Span.SequenceEqual(Approved);

    public static Command Approve(StoreView view, NodeId node) => new(null, new(
        [Unchanged(view, MarkOf(node))], [new(WriteKind.Set, MarkOf(node), Approved.ToArray())], []));

    /// <summary>Determines whether the voters that run, are unmarked and have a good disk form a quorum.</summary>
    public static bool KeepsQuorum(StoreView view, Predicate<NodeId> isRunning) =>
        new VotingConfiguration(ControlFiles.Voters(view))
            .IsQuorum(voter => VoteEligibility.IsAvailable(view, voter) && isRunning(voter));

    /// <summary>Finds the first of the moves that give the staying nodes a quorum.</summary>
    /// <returns>Null if they have a quorum already, or if too few of them could take a vote.</returns>
    public static (NodeId From, NodeId To)? FindMove(
        StoreView view, Predicate<NodeId> isRunning, NodeId leader, VoterOptions options)
    {
        var voters = ControlFiles.Voters(view);
        var staying = voters.Where(voter => VoteEligibility.IsAvailable(view, voter) && isRunning(voter)).ToList();
        var planner = new QuorumPlanner(view);
        (NodeId, NodeId)? first = null;

        // A stopped node's vote moves first, so the store survives a successor that has just failed. The leader's vote moves
        // last, because that needs an election.
        var sources = voters.Except(staying)
            .OrderBy(voter => (voter == leader, isRunning(voter) && !IsApproved(view, voter))).ToList();
        var quorum = new VotingConfiguration(voters).QuorumSize;
        foreach (var source in sources.TakeWhile(_ => staying.Count < quorum))
        {
            // An in-memory vote prefers an in-memory node, which leaves the disks to the other votes.
            var allowed = Successors(view, source, isRunning, options).Except(staying).ToList();
            if (allowed.FindAll(node => VoteEligibility.IsInMemory(view, node)) is { Count: > 0 } inMemory)
            {
                allowed = inMemory;
            }

            var chosen = planner.Choose(staying, allowed, 1, node => BalancedPlacementPolicy.Affinity(options.Store, node));
            if (chosen is [var successor])
            {
                first ??= (source, successor);
                staying.Add(successor);
            }
        }

        return staying.Count >= quorum ? first : null;
    }

    /// <summary>Determines whether a marked node may stop.</summary>
    /// <param name="view">A state that includes the node's mark.</param>
    /// <param name="self">The node.</param>
    /// <param name="isSettled">Whether the latest voters have decided a slot, and so have all earlier ones.</param>
    /// <param name="mayBeRunning">False only for nodes that are known to have stopped.</param>
    /// <param name="options">The node's options, which the leader is assumed to share.</param>
    public static bool MayStop(StoreView view, NodeId self, bool isSettled, Predicate<NodeId> mayBeRunning, VoterOptions options)
    {
        if (IsApproved(view, self) || IsQuorumLost(view, self, mayBeRunning, options))
        {
            return true;
        }

        // Only the leader knows whether the other voters still answer. That does not matter if no vote could move anyway.
        var voters = ControlFiles.Voters(view);
        return isSettled && (!voters.Contains(self) || !voters.Any(voter => Successors(view, voter, mayBeRunning, options).Any()));
    }

    /// <summary>Determines whether a node may stop without having seen its mark, because no vote could move anyway.</summary>
    public static bool MayStopUnmarked(
        StoreView view, NodeId self, bool isChanging, Predicate<NodeId> mayBeRunning, VoterOptions options) =>
        IsQuorumLost(view, self, mayBeRunning, options)
        || (!isChanging && PlacementFiles.Members(view).All(ControlFiles.Voters(view).Contains));

    /// <summary>Makes each change of a plan fail if one of its new voters has begun to stop or was removed meanwhile.</summary>
    public static List<Command> Guard(StoreView view, List<Command> changes)
    {
        if (changes.Count == 0)
        {
            return changes;
        }

        var guards = changes.SelectMany(change => change.Transaction.Then).Where(write => !write.Value.IsEmpty)
            .Select(write => NodeId.Parse(Encoding.UTF8.GetString(write.Value.Span)))
            .SelectMany(node => new[] { MarkOf(node), ControlFiles.NodeFile(node, NodeFileNames.Standby) })
            .Select(path => Unchanged(view, path)).ToList();
        return changes.ConvertAll(change =>
        {
            var conditions = change.Transaction.If;
            var all = conditions.Take(1).Concat(guards).Concat(conditions.Skip(1));
            var writes = change.Transaction.Then;
            return new Command(null, new([.. all.Take(DoozerTransaction.MaxParts - writes.Length)], writes, []));
        });
    }

    /// <summary>Records a standby that is being forgotten, and discards the oldest such records.</summary>
    public static IEnumerable<Command> RecordRemoval(StoreView view, NodeId node) => view.Walk(RemovedFiles)
        .OrderByDescending(file => file.Revision.Value).Skip(MaxRemoved - 1)
        .Select(file => new Command(null, WriteKind.Delete, file.Path, default, file.Revision))
        .Append(new(null, WriteKind.Set, $"{ControlPaths.Removed}/{node}", "true"u8.ToArray(), Revision.Clobber));

    private static bool IsQuorumLost(StoreView view, NodeId self, Predicate<NodeId> mayBeRunning, VoterOptions options)
    {
        return !new VotingConfiguration(ControlFiles.Voters(view)).IsQuorum(mayBeRunning)
            || (!KeepsQuorum(view, MayStay) && FindMove(view, MayStay, self, options) is null);

        bool MayStay(NodeId node) => node != self && mayBeRunning(node);
    }

    private static IEnumerable<NodeId> Successors(StoreView view, NodeId voter, Predicate<NodeId> isRunning, VoterOptions options)
    {
        if (!VoteEligibility.MayHandOver(view, voter, hasVoterTimeout: options.SilenceMs > 0))
        {
            return [];
        }

        return ControlFiles.Nodes(view).Except(ControlFiles.Voters(view))
            .Where(node => VoteEligibility.MayTake(view, node, voter) && isRunning(node));
    }

    private static DoozerCompare Unchanged(StoreView view, string path) => new(path, CompareKind.At, view.Get(path).Revision);
}
