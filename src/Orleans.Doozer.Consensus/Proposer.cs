using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>The phase of a proposer.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ProposerPhase
{
    /// <summary>It is not proposing. Another node leads, or there is no leader.</summary>
    Idle,

    /// <summary>The local acceptor is promising the new ballot, which no other node has seen yet.</summary>
    OwnPromise,

    /// <summary>Phase 1: the voters are promising.</summary>
    Preparing,

    /// <summary>Phase 2: it leads and proposes.</summary>
    Leading,
}

/// <summary>
/// A distinguished proposer (Paxos Made Simple, section 3). It runs phase 1 once per ballot for all slots, then phase 2 for
/// each slot, with several in flight. It proposes in a slot only after a quorum of that slot's configuration has promised its
/// ballot, and proposes only a batch that those promises allow.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Proposer(NodeId self, ConsensusTimes times, long alpha)
{
    private readonly PromiseRound _promises = new(times);
    private readonly SortedDictionary<Slot, Proposal> _inFlight = [];
    private readonly SortedDictionary<NodeId, Slot> _confirmed = [];
    private Slot _applied;
    private VotingConfiguration? _promised;   // the last configuration of which a quorum is known to have promised this ballot

    /// <summary>Gets the current phase.</summary>
    public ProposerPhase Phase { get; private set; }

    /// <summary>The ballot of this attempt, or of the last one.</summary>
    public Ballot Ballot { get; private set; } = Ballot.Zero;

    /// <summary>Gets the highest ballot seen. The next attempt chooses a higher one.</summary>
    public Ballot HighestSeen { get; private set; } = Ballot.Zero;

    /// <summary>The next slot to propose in.</summary>
    public Slot Next { get; private set; } = new(1);

    /// <summary>
    /// Gets the last slot that must be proposed even if no commands are waiting. Empty batches fill recovered holes and bring a
    /// configuration change into force.
    /// </summary>
    public Slot FillTo { get; private set; }

    /// <summary>How many proposals are not decided yet.</summary>
    public int InFlight => _inFlight.Count;

    /// <summary>Whether it leads.</summary>
    public bool IsLeading => Phase == ProposerPhase.Leading;

    /// <summary>Determines whether an entry is a proposal of the current attempt that is not decided yet.</summary>
    public bool IsInFlight(AcceptedEntry entry) => entry.Ballot == Ballot && _inFlight.ContainsKey(entry.Slot);

    /// <summary>Records a ballot that some node uses.</summary>
    public void Observe(Ballot ballot) => HighestSeen = Ballot.Max(HighestSeen, ballot);

    /// <summary>
    /// Chooses a ballot above <paramref name="ownPromise"/> and asks the local acceptor to promise it. Other nodes see the
    /// ballot only after that promise is durable, so a node never reuses it, even after a crash. Phase 1 covers all slots after
    /// <paramref name="applied"/>.
    /// </summary>
    public void Begin(Ballot ownPromise, Slot applied, long nowMs, List<Outgoing> outbox)
    {
        Observe(ownPromise);
        Ballot = HighestSeen.NextFor(self);
        Observe(Ballot);
        Phase = ProposerPhase.OwnPromise;
        _applied = applied;
        Next = applied.Next;
        FillTo = applied;
        _inFlight.Clear();
        _confirmed.Clear();
        _promised = null;
        _promises.Begin(Ballot);
        _promises.SendPrepare(self, Next, nowMs, outbox);
    }

    /// <summary>Abandons the attempt. The next leader may still decide the proposals in flight.</summary>
    public void Stop()
    {
        Phase = ProposerPhase.Idle;
        _inFlight.Clear();
    }

    /// <summary>Processes a promise, and starts leading once a quorum has promised.</summary>
    public void Receive(NodeId from, Promise promise, ConfigurationSchedule schedule, long nowMs, List<Outgoing> outbox)
    {
        if (Phase == ProposerPhase.Idle || promise.Ballot != Ballot)
        {
            return;
        }

        // This node would mistake the voter's released slots for empty ones, so the caller must have stopped this attempt.
        Invariant.Require(promise.ReleasedTo < Next, "a promise that omits decided slots must not be used");
        var complete = _promises.Receive(from, promise, Next, nowMs, outbox);
        FillTo = Slot.Max(FillTo, _promises.HighestAdopted);
        if (!complete)
        {
            return;
        }

        if (Phase == ProposerPhase.OwnPromise && from == self)
        {
            Phase = ProposerPhase.Preparing;
        }

        if (Phase == ProposerPhase.Preparing && schedule.For(Next).IsQuorum(_promises.HasPromised))
        {
            Phase = ProposerPhase.Leading;
        }
    }

    /// <summary>Determines whether a promise omits decided slots that this node still needs.</summary>
    public bool IsBehind(Promise promise) =>
        Phase != ProposerPhase.Idle && promise.Ballot == Ballot && promise.ReleasedTo >= Next;

    /// <summary>
    /// Requests promises from the voters of all known upcoming configurations. Called once the local acceptor has promised, and
    /// whenever an applied slot changes the voters.
    /// </summary>
    public void RequestPromises(ConfigurationSchedule schedule, Slot applied, long nowMs, List<Outgoing> outbox)
    {
        if (Phase is not (ProposerPhase.Preparing or ProposerPhase.Leading))
        {
            return;
        }

        foreach (var configuration in schedule.Between(Next, Slot.Max(Next, applied + alpha)))
        {
            foreach (var voter in configuration.Voters)
            {
                _promises.SendPrepare(voter, Next, nowMs, outbox);
            }
        }
    }

    /// <summary>
    /// Determines whether the proposer may propose in <see cref="Next"/> now. A slot's configuration is known only once
    /// <paramref name="applied"/> has reached that slot minus alpha.
    /// </summary>
    public bool CanPropose(ConfigurationSchedule schedule, Slot applied)
    {
        if (!IsLeading || Next - applied > alpha)
        {
            return false;
        }

        var configuration = schedule.For(Next);
        if (!ReferenceEquals(configuration, _promised) && configuration.IsQuorum(_promises.HasPromised))
        {
            _promised = configuration;
        }

        return ReferenceEquals(configuration, _promised);
    }

    /// <summary>Gets whether the next slot is reserved for a recovered batch or an empty one.</summary>
    public bool MustFill => Next <= FillTo;

    /// <summary>Fills slots with empty batches up to <paramref name="slot"/>.</summary>
    public void Fill(Slot slot) => FillTo = Slot.Max(FillTo, slot);

    /// <summary>Proposes in <see cref="Next"/>: the batch that phase 1 found there, otherwise <paramref name="batch"/>.</summary>
    /// <returns>The proposed entry.</returns>
    public AcceptedEntry Propose(byte[] batch, ConfigurationSchedule schedule, long nowMs, List<Outgoing> outbox)
    {
        Invariant.Require(IsLeading, "only a leader may propose");
        var found = _promises.TakeAdopted(Next);
        Invariant.Require(found is null || batch.Length == 0, "a slot with an accepted batch must keep that batch");
        var entry = new AcceptedEntry(Next, Ballot, found ?? batch);
        var proposal = new Proposal(entry, new Quorum(schedule.For(Next)), new RetryTimer(times, nowMs));
        _inFlight.Add(Next, proposal);
        Next = Next.Next;

        // Sending to only a majority would save at most 10%, and one slow voter would then delay every write.
        foreach (var voter in proposal.Votes.Configuration.Voters)
        {
            outbox.Add(new(voter, new Accept(entry, _applied)));
        }

        return entry;
    }

    /// <summary>Counts a vote.</summary>
    /// <returns>The entry, when this vote made it decided.</returns>
    public AcceptedEntry? Receive(NodeId from, Accepted accepted)
    {
        if (!IsLeading || accepted.Ballot != Ballot)
        {
            return null;
        }

        _confirmed[from] = Slot.Max(accepted.Slot, _confirmed.GetValueOrDefault(from));
        if (!_inFlight.TryGetValue(accepted.Slot, out var proposal) || !proposal.Votes.Add(from))
        {
            return null;
        }

        _inFlight.Remove(accepted.Slot);
        return proposal.Entry;
    }

    /// <summary>
    /// Returns the last slot that a voter accepted under this ballot, 0 if it has only promised, or null if neither is known.
    /// </summary>
    public Slot? ConfirmedBy(NodeId voter) =>
        _confirmed.TryGetValue(voter, out var slot) ? slot : _promises.HasPromised(voter) ? Slot.Zero : null;

    /// <summary>
    /// Records that all slots up to <paramref name="slot"/> are applied, so they need no further proposals or votes. They may
    /// have been decided under an earlier ballot of this node and have waited for a hole to be filled. A voter that has
    /// released them could not vote on them anyway.
    /// </summary>
    public void OnApplied(Slot slot)
    {
        _applied = slot;
        Next = Slot.Max(Next, slot.Next);
        while (_inFlight.Count > 0)
        {
            var first = _inFlight.First().Key;
            if (first > slot)
            {
                break;
            }

            _inFlight.Remove(first);
        }
    }

    /// <summary>Records that a voter has promised a higher ballot.</summary>
    /// <returns>Whether this ends the current attempt.</returns>
    public bool Receive(Rejected rejected)
    {
        Observe(rejected.Promised);
        return Phase != ProposerPhase.Idle && rejected.Ballot == Ballot && rejected.Promised > Ballot;
    }

    /// <summary>Resends unanswered requests.</summary>
    public void Tick(long nowMs, List<Outgoing> outbox)
    {
        if (Phase == ProposerPhase.Idle)
        {
            return;
        }

        _promises.Tick(nowMs, outbox);
        foreach (var proposal in _inFlight.Values)
        {
            if (!proposal.Retry.IsDue(nowMs))
            {
                continue;
            }

            foreach (var voter in proposal.Votes.Configuration.Voters)
            {
                if (!proposal.Votes.Has(voter))
                {
                    outbox.Add(new(voter, new Accept(proposal.Entry, _applied)));
                }
            }
        }
    }

    private sealed record Proposal(AcceptedEntry Entry, Quorum Votes, RetryTimer Retry);
}
