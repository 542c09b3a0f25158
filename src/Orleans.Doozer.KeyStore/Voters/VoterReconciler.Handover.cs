using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <content>The leader's part in <see cref="Departures"/>.</content>
internal sealed partial class VoterReconciler
{
    // A stopping node waits only for some seconds, however long the election timeouts are.
    private const long MaxReplyWaitMs = 3_000;

    private long _newestMark;
    private long _markSeenMs;

    /// <summary>Plans one move for the nodes that wait to stop, or approves their stop.</summary>
    private List<Command> PlanHandover(StoreView view, IReadOnlyList<NodeId> registered, NodeId self, long nowMs)
    {
        var waiting = registered.Where(node => Departures.IsLeaving(view, node) && !Departures.IsApproved(view, node)).ToList();
        if (waiting.Count == 0)
        {
            return [];
        }

        var newest = waiting.Max(node => MarkRevision(node).Value);
        if (newest > _newestMark)
        {
            _newestMark = newest;
            _markSeenMs = nowMs;
        }

        if (Departures.KeepsQuorum(view, IsRunning))
        {
            return waiting.ConvertAll(node => Departures.Approve(view, node));
        }

        var mayReply = nowMs - _markSeenMs <= Math.Min(times.LeaderSilenceMs, MaxReplyWaitMs);
        if (mayReply && Departures.KeepsQuorum(view, _ => true))
        {
            return [];
        }

        return Departures.FindMove(view, IsRunning, self, options) is var (from, to)
            ? Departures.Guard(view, [VoterPlan.Move(ControlFiles.VoterSlots(view), from, to)])
            : [];

        Revision MarkRevision(NodeId node) => view.Get(Departures.MarkOf(node)).Revision;

        // A reply from before the mark may be from a node that was killed just then.
        bool IsRunning(NodeId node) =>
            node == self || (IsAnswering(node, nowMs) && _seen[node].IsCaughtUp && _seen[node].LastReplyMs > _markSeenMs);
    }
}
