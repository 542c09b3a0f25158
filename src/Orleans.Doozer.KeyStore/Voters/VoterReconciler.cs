using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Maintains a store's voters on the leader, without an operator. It tracks each node's liveness and progress, promotes nodes
/// that have caught up, and removes unresponsive voters (Doozer's member.go and peer/peer.go). It only writes files; their
/// effect on the voters follows from the log.
/// </summary>
internal sealed partial class VoterReconciler(VoterOptions options, ConsensusTimes times)
{
    private const long IntervalMs = 250;

    // The writes of a new cluster wait for its other voters, so its first leader plans more often until it has them.
    private const long BootstrapIntervalMs = 25;

    // An idle leader plans just before its next heartbeat, when the last replies are a full interval old, plus its timer's delay.
    private const long TimerSlackMs = 100;
    private readonly SortedDictionary<NodeId, PeerStatus> _seen = [];
    private readonly SortedSet<NodeId> _demoted = [];
    private readonly SortedDictionary<NodeId, long> _badDiskMs = [];     // nodes whose disk is bad, and since when
    private long _sinceMs;
    private long _plannedMs;
    private long _nowMs;
    private (Revision Revision, IReadOnlyList<NodeId> Members)? _settled;
    private long _intervalMs = IntervalMs;

    /// <summary>Starts a leadership term. The silence of a node that has not replied yet is measured from now.</summary>
    public void Begin(long nowMs)
    {
        _seen.Clear();
        _demoted.Clear();
        _badDiskMs.Clear();
        _newestMark = 0;
        _settled = null;
        _sinceMs = _plannedMs = nowMs;
    }

    /// <summary>Records a node's reply to a heartbeat.</summary>
    public void OnReply(NodeId node, bool isCaughtUp, long nowMs)
    {
        // A gap counts as an interruption if it would make a leader step down, which takes several heartbeats.
        var before = _seen.GetValueOrDefault(node);
        var steady = isCaughtUp && before is { IsCaughtUp: true } && nowMs - before.LastReplyMs <= times.LeaderSilenceMs;
        _seen[node] = new(nowMs, steady ? before!.SteadySinceMs : nowMs, isCaughtUp);
    }

    public bool IsDue(long nowMs)
    {
        _nowMs = nowMs;
        return options.Count > 0 && nowMs - _plannedMs >= _intervalMs;
    }

    /// <summary>Whether a write waits until there are more voters (<see cref="VoterOptions.InitialCount"/>).</summary>
    public bool AwaitsVoters(StateMachine store, VotingConfiguration voters, Command command) =>
        options.InitialCount > 1 && !store.HasClientWrites && _nowMs - _sinceMs < options.InitialWaitMs
        && command.Request is not null && voters.Voters.Count == 1;

    /// <summary>
    /// Determines whether an operator's change would leave voters without a responsive majority. The store would stop, and the
    /// change could not be reverted. A leader that was just elected cannot know, and returns false.
    /// </summary>
    public bool LosesQuorum(StoreView view, Command command, NodeId self)
    {
        // This runs for every write, so the cheap checks come first.
        var writes = command.Transaction.Then;
        if (!Array.Exists(writes, static write => ControlRules.IsVoterSlot(write.Path)) || _nowMs - _sinceMs < times.LeaderSilenceMs)
        {
            return false;
        }

        var votes = ControlFiles.VoterSlots(view).ToDictionary(slot => slot.Path, slot => slot.Voter, StringComparer.Ordinal);
        foreach (var write in writes.Where(write => ControlRules.IsVoterSlot(write.Path)))
        {
            votes[write.Path] = NodeId.TryParse(Encoding.UTF8.GetString(write.Value.Span), out var voter) ? voter : NodeId.None;
        }

        var voters = votes.Values.Where(voter => !voter.IsNone).Distinct().ToList();

        // A non-member is rejected when the log is applied, which gives a more specific error.
        return voters.Count > 0 && voters.TrueForAll(voter => ControlFiles.Address(view, voter) is not null)
            && !voters.Order().SequenceEqual(ControlFiles.Voters(view).Order())
            && !new VotingConfiguration(voters).IsQuorum(
                voter => voter == self || (IsAnswering(voter, _nowMs) && !ControlFiles.IsDiskBad(view, voter)));
    }

    /// <summary>
    /// Plans the next change to <c>/ctl</c>. The caller must be the leader, its earlier changes must be applied, and the latest
    /// voters must be in force.
    /// </summary>
    public List<Command> Plan(StoreView view, NodeId self, long nowMs)
    {
        (_plannedMs, Successor) = (nowMs, NodeId.None);
        if (_settled is { } settled && settled.Revision == view.Revision && AreSteady(settled.Members, self, nowMs))
        {
            return [];
        }

        _settled = null;
        var slots = ControlFiles.VoterSlots(view);
        var voters = ControlFiles.Voters(view);
        var isBootstrapping = voters.Count == 1 && options.InitialCount > 1 && nowMs - _sinceMs < options.InitialWaitMs;
        _intervalMs = isBootstrapping ? BootstrapIntervalMs : IntervalMs;

        var registered = ControlFiles.Nodes(view);
        TrackBadDisks(view, registered, nowMs);

        // Without replies from a majority, this node may be the one that is partitioned.
        var answering = voters
            .Where(voter => voter == self || (IsAnswering(voter, nowMs) && !_badDiskMs.ContainsKey(voter)))
            .ToList();
        if (voters.Count == 0 || !new VotingConfiguration(voters).IsQuorum(answering.Contains))
        {
            return [];
        }

        var silent = voters.Where(voter => voter != self && ShouldLoseVote(view, voter, registered, nowMs)).ToList();
        var candidates = registered
            .Where(node => node != self && !voters.Contains(node))
            .Where(node => VoteEligibility.IsCandidate(view, node) && VoteEligibility.IsAvailable(view, node))
            .Where(node => IsReady(view, node, silent, SteadyMs(voters.Count), nowMs))
            .ToList();
        if (options.SilenceMs == 0)
        {
            KeepVotesInPlace(view, silent, candidates);
        }

        var stay = voters.Except(silent).ToList();
        var planner = new QuorumPlanner(view);
        var ordered = candidates.GroupBy(node => VoteEligibility.IsInMemory(view, node)).OrderBy(group => group.Key)
            .SelectMany(group => planner.Choose(stay, [.. group], candidates.Count, _ => 0))
            .ToList();
        var writes = Departures.Guard(view, VoterPlan.Make(view, slots, answering, silent, ordered, options.Count));
        if (writes.Count == 0)
        {
            writes = PlanHandover(view, registered, self, nowMs);
        }

        writes.AddRange(UpdatePlacementFiles(view, self, nowMs));
        if (writes.Count == 0 && Rebalance(view, planner, candidates, self, nowMs) is var (from, to))
        {
            writes = Departures.Guard(view, [VoterPlan.Move(slots, from, to)]);
        }

        _demoted.UnionWith(slots
            .Where(slot => silent.Contains(slot.Voter) && writes.Exists(write => write.Write.Path == slot.Path))
            .Select(slot => slot.Voter));
        var gone = registered.FirstOrDefault(node => node != self && !voters.Contains(node)
            && (ShouldDeregister(view, node, nowMs) || IsReplaced(view, node, registered, nowMs)));
        if (!gone.IsNone)
        {
            if (ControlFiles.IsStandby(view, gone))
            {
                writes.AddRange(Departures.RecordRemoval(view, gone));
            }

            writes.AddRange(ControlFiles.Deregister(view, gone));
        }

        var isIdle = writes.Count == 0 && Successor.IsNone;
        if (isIdle && HasDiskTimedOut(self, nowMs))
        {
            // A leader never moves its own vote, so another voter must lead and replace this one.
            Successor = answering.Find(voter => voter != self && IsSteady(voter, options.SteadyMs, nowMs));
        }

        // Without a running timeout, the plan stays empty until the store changes or a member falters.
        if (isIdle && !isBootstrapping && _badDiskMs.Count == 0 && _demoted.Count == 0 && voters.All(registered.Contains)
            && AreSteady(registered, self, nowMs)
            && !registered.Any(node => PlacementFiles.HasDeparted(view, node) || Departures.IsLeaving(view, node)))
        {
            _settled = (view.Revision, registered);
        }

        return writes;
    }

    /// <summary>Restricts a plan without a voter timeout, in which a vote passes only to a new node at its address.</summary>
    private static void KeepVotesInPlace(StoreView view, List<NodeId> replaced, List<NodeId> candidates)
    {
        replaced.RemoveAll(voter => !candidates.Exists(node => Succeeds(node, voter)));
        if (replaced.Count > 0)
        {
            candidates.RemoveAll(node => !replaced.Exists(voter => Succeeds(node, voter)));
        }

        bool Succeeds(NodeId node, NodeId voter) =>
            ControlFiles.Address(view, node) == ControlFiles.Address(view, voter) && VoteEligibility.MayTake(view, node, voter);
    }

    private bool AreSteady(IReadOnlyList<NodeId> members, NodeId self, long nowMs) =>
        members.All(node => node == self || (IsAnswering(node, nowMs) && IsSteady(node, options.SuccessorSteadyMs, nowMs)));

    private bool ShouldLoseVote(StoreView view, NodeId voter, IReadOnlyList<NodeId> registered, long nowMs) =>
        IsSilent(voter, options.SilenceMs, nowMs) || IsReplaced(view, voter, registered, nowMs) || HasDiskTimedOut(voter, nowMs);

    private bool HasDiskTimedOut(NodeId node, long nowMs) =>
        options.SilenceMs > 0 && nowMs - _badDiskMs.GetValueOrDefault(node, nowMs) > options.SilenceMs;

    /// <summary>Tracks the nodes with bad disks. They answer heartbeats, but are no more useful than silent nodes.</summary>
    private void TrackBadDisks(StoreView view, IReadOnlyList<NodeId> nodes, long nowMs)
    {
        foreach (var node in _badDiskMs.Keys.Where(node => !ControlFiles.IsDiskBad(view, node)).ToList())
        {
            _badDiskMs.Remove(node);
        }

        foreach (var node in nodes.Where(node => ControlFiles.IsDiskBad(view, node)))
        {
            _badDiskMs.TryAdd(node, nowMs);
        }
    }

    /// <summary>Determines whether the voters are healthy and would keep a quorum if the new voter had just failed.</summary>
    private bool MayMove(IReadOnlyList<NodeId> voters, NodeId self, long nowMs) =>
        voters.Count > 2 && voters.All(voter => voter == self || IsSteady(voter, options.SteadyMs, nowMs));

    private bool IsSteady(NodeId node, long forMs, long nowMs) => _seen.TryGetValue(node, out var seen) && seen.IsCaughtUp
        && nowMs - seen.LastReplyMs <= Math.Max(IntervalMs, times.RestMs + TimerSlackMs) && nowMs - seen.SteadySinceMs >= forMs;

    // While a single voter has the only copy, waiting is riskier than promoting a node that then fails.
    private long SteadyMs(int voters) =>
        voters == 1 && options.InitialCount > 1 ? Math.Min(options.SteadyMs, IntervalMs) : options.SteadyMs;

    private bool IsReady(StoreView view, NodeId node, List<NodeId> silent, long steadyMs, long nowMs)
    {
        // A demoted node may fail again, so it waits longer, unless it has returned at the address of the silent voter that
        // replaced it, which must then be gone.
        var isBack = silent.Exists(voter => ControlFiles.Address(view, voter) == ControlFiles.Address(view, node));
        var requiredMs = _demoted.Contains(node) && !isBack ? options.SilenceMs : steadyMs;
        return IsAnswering(node, nowMs) && _seen[node] is { IsCaughtUp: true } seen
            && nowMs - seen.SteadySinceMs >= requiredMs;
    }

    // A node that has not replied to a new leader has not timed out yet, but no plan may rely on it. The same holds for a node
    // past the voter timeout: after the leader pauses, all nodes look silent, and a live voter could be replaced by a dead
    // node.
    private bool IsAnswering(NodeId node, long nowMs) =>
        _seen.TryGetValue(node, out var seen) && nowMs - seen.LastReplyMs <= times.LeaderSilenceMs
            && !IsSilent(node, options.SilenceMs, nowMs);

    /// <summary>
    /// Determines whether another node answers at this node's address. Its disk was then replaced, so there is no reason to
    /// wait for the timeout, during which no other voter could fail safely.
    /// </summary>
    private bool IsReplaced(StoreView view, NodeId gone, IReadOnlyList<NodeId> registered, long nowMs) =>
        !IsAnswering(gone, nowMs) && ControlFiles.Address(view, gone) is { } address
        && registered.Any(node => node != gone && IsAnswering(node, nowMs) && ControlFiles.Address(view, node) == address);

    private bool ShouldDeregister(StoreView view, NodeId node, long nowMs)
    {
        var hasTimedOut = IsSilent(node, options.DeregisterMs, nowMs);
        if (!ControlFiles.IsStandby(view, node))
        {
            return hasTimedOut;
        }

        var hasStopped = Departures.IsLeaving(view, node) && IsSilent(node, times.LeaderSilenceMs, nowMs);
        return hasTimedOut || hasStopped;
    }

    private bool IsSilent(NodeId node, long limitMs, long nowMs) => limitMs > 0 && SilenceMs(node, nowMs) > limitMs;

    private long SilenceMs(NodeId node, long nowMs) => nowMs - (_seen.TryGetValue(node, out var seen) ? seen.LastReplyMs : _sinceMs);

    private sealed record PeerStatus(long LastReplyMs, long SteadySinceMs, bool IsCaughtUp);
}
