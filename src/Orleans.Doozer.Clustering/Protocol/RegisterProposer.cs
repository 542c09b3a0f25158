using System.Collections.Immutable;
using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Changes the register with CASPaxos: prepares at a majority, applies the change to the value of the highest ballot, and has a
/// majority accept the result. It is a pure state machine that its host drives, one change at a time. After a timeout the host
/// begins again, and the change id ensures that the change is applied at most once.
/// </summary>
/// <param name="self">The local node, whose acceptor promises each ballot before it is sent to any other.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public class RegisterProposer(RegisterPeer self)
{
    private enum Phase
    {
        Idle,
        Own,
        Prepare,
        Accept,
    }

    private readonly SortedDictionary<NodeId, Ballot> _answers = [];
    private readonly SortedSet<NodeId> _refusals = [];
    private Phase _phase;
    private Ballot _seen;
    private Ballot _ballot;
    private Func<RegisterState, RegisterState?>? _change;
    private long _changeId;
    private bool _changed;
    private ImmutableArray<RegisterPeer> _acceptors = [];
    private Quorum? _quorum;
    private Ballot _bestBallot;
    private RegisterState? _best;
    private RegisterState? _proposed;
    private Ballot _decided;

    /// <summary>Gets the acceptor set that the proposer learned last.</summary>
    public ImmutableArray<RegisterPeer> Acceptors => _acceptors;

    /// <summary>Starts an attempt.</summary>
    /// <param name="acceptors">The known acceptors. If they are outdated, the attempt continues with the current ones.</param>
    /// <param name="ownPromise">The local acceptor's durable promise. No round up to it is reused, even after a crash.</param>
    /// <param name="change">Computes the next value, or returns null to change nothing. It must be pure, because it may run
    /// several times.</param>
    /// <param name="changeId">The unique id of the change, which is the same in all its attempts.</param>
    public RegisterStep Begin(
        ImmutableArray<RegisterPeer> acceptors, Ballot ownPromise, Func<RegisterState, RegisterState?> change, long changeId)
    {
        Invariant.Require(acceptors.Length > 0, "a proposer needs to know an acceptor");
        _seen = Ballot.Max(_seen, ownPromise);
        _change = change;
        _changeId = changeId;
        _changed = false;
        _best = null;
        _bestBallot = Ballot.Zero;
        _decided = Ballot.Zero;
        return Restart(acceptors);
    }

    /// <summary>Handles a reply. Late, duplicate and unrelated replies are ignored.</summary>
    public RegisterStep Receive(NodeId from, RegisterReply reply) => reply switch
    {
        PromiseReply promise when promise.Ballot == _ballot && _phase == Phase.Own && from == self.Node => OnOwnPromise(promise),
        PromiseReply promise when promise.Ballot == _ballot && _phase == Phase.Prepare => OnPromise(from, promise),
        AcceptedReply accepted when accepted.Ballot == _ballot && _phase == Phase.Accept => OnAccepted(from),
        RefusedReply refused when refused.Ballot == _ballot && _phase != Phase.Idle => OnRefused(from, refused.Promised),
        RejectedReply rejected when _phase != Phase.Idle => OnRejected(from, rejected.Reason),
        _ => WaitStep.Instance,
    };

    /// <summary>Returns whether enough acceptors have answered.</summary>
    protected virtual bool IsReached(Quorum quorum) => quorum.IsReached;

    /// <summary>
    /// Returns whether a promise's value replaces the one held. Only the value of the highest ballot can be decided.
    /// </summary>
    protected virtual bool IsBetter(Ballot held, Ballot offered) => offered > held;

    /// <summary>
    /// Returns whether a value may get another acceptor set. It must first be decided under the set that it names, which is the
    /// second write of the previous change. Otherwise two consecutive changes could produce disjoint majorities.
    /// </summary>
    protected virtual bool MayChangeAcceptors(bool decidedUnderItsOwnSet) => decidedUnderItsOwnSet;

    private SendStep Restart(ImmutableArray<RegisterPeer> acceptors)
    {
        _acceptors = acceptors;
        _quorum = new Quorum(new VotingConfiguration(acceptors.Select(peer => peer.Node)));
        _seen = _ballot = _seen.NextFor(self.Node);
        _answers.Clear();
        _refusals.Clear();
        _proposed = null;

        // The local acceptor promises first, durably, so that this node never reuses the ballot.
        _phase = Phase.Own;
        return new SendStep(new PrepareRequest(_ballot), [self]);
    }

    private RegisterStep OnOwnPromise(PromiseReply promise)
    {
        _phase = Phase.Prepare;
        var others = _acceptors.RemoveAll(peer => peer.Node == self.Node);
        var step = _quorum!.Configuration.Contains(self.Node) ? OnPromise(self.Node, promise) : WaitStep.Instance;
        return step is WaitStep ? new SendStep(new PrepareRequest(_ballot), others) : step;
    }

    private RegisterStep OnPromise(NodeId from, PromiseReply promise)
    {
        if (!_quorum!.Configuration.Contains(from))
        {
            return WaitStep.Instance;
        }

        _answers[from] = promise.AcceptedBallot;
        if (promise.Accepted is not null && (_best is null || IsBetter(_bestBallot, promise.AcceptedBallot)))
        {
            _best = promise.Accepted;
            _bestBallot = promise.AcceptedBallot;
        }

        _quorum.Add(from);
        return IsReached(_quorum) ? OnPrepared() : WaitStep.Instance;
    }

    private RegisterStep OnPrepared()
    {
        if (_best is null)
        {
            // Only the bootstrap node creates the first value. Creating an empty one here would show Orleans an empty table.
            return Stop(new StuckStep("a majority of the acceptors holds no value"));
        }

        // Nothing is written under an outdated set, because that could overwrite a decided value with an older one.
        if (!_best.Voters().Equals(_quorum!.Configuration))
        {
            return Restart(_best.Acceptors);
        }

        var decided = IsBestDecided();
        if (_best.Recent.Contains(_changeId))
        {
            _changed = true;
            return decided ? Stop(new DoneStep(_best, true)) : Propose(_best);
        }

        var next = _changed ? null : _change!(_best);
        if (next is null)
        {
            return decided ? Stop(new DoneStep(_best, _changed)) : Propose(_best);
        }

        if (!next.Voters().Equals(_quorum.Configuration))
        {
            Invariant.Require(
                MayFollow(_best, next), "the acceptor set changes by one acceptor at a time, or grows from one to three");
            if (!MayChangeAcceptors(decided))
            {
                return Propose(_best);
            }
        }

        return Propose(next.After(_best, _changeId));
    }

    private SendStep Propose(RegisterState state)
    {
        _phase = Phase.Accept;
        _proposed = state;
        _quorum = new Quorum(_quorum!.Configuration);
        _refusals.Clear();
        return new SendStep(new AcceptRequest(_ballot, state), _acceptors);
    }

    private RegisterStep OnAccepted(NodeId from)
    {
        _quorum!.Add(from);
        if (!IsReached(_quorum))
        {
            return WaitStep.Instance;
        }

        var state = _proposed!;
        _changed |= state.Recent.Contains(_changeId);
        _best = state;
        _bestBallot = _ballot;
        var sameSet = state.Voters().Equals(_quorum.Configuration);
        if (sameSet)
        {
            _decided = _ballot;
        }

        // A majority of a new acceptor set must accept the value before anything else changes, so the attempt restarts there. It
        // also restarts to apply a change that had to wait until the value was decided.
        var finished = sameSet && (_changed || _change!(state) is null);
        return finished ? Stop(new DoneStep(state, _changed)) : Restart(state.Acceptors);
    }

    private RegisterStep OnRefused(NodeId from, Ballot promised)
    {
        if (promised.IsValidInReply(_seen))
        {
            _seen = Ballot.Max(_seen, promised);
        }

        if (_phase == Phase.Own)
        {
            return from == self.Node ? Restart(_acceptors) : WaitStep.Instance;
        }

        return RecordRefusal(from) ? Stop(new LostStep(promised)) : WaitStep.Instance;
    }

    private RegisterStep OnRejected(NodeId from, string reason)
    {
        var fatal = _phase == Phase.Own ? from == self.Node : RecordRefusal(from);
        return fatal ? Stop(new StuckStep(reason)) : WaitStep.Instance;
    }

    private bool RecordRefusal(NodeId from)
    {
        var voters = _quorum!.Configuration;
        if (voters.Contains(from) && !_quorum.Has(from))
        {
            _refusals.Add(from);
        }

        return voters.Voters.Count - _refusals.Count < voters.QuorumSize;
    }

    // Either this attempt had a majority of the value's own set accept it, or such a majority reported it in its promises.
    private bool IsBestDecided() =>
        _bestBallot == _decided
        || _quorum!.Configuration.IsQuorum(node => _answers.TryGetValue(node, out var ballot) && ballot == _bestBallot);

    // A proposer that starts from an old set reaches the newest one, because a majority of each set accepted the value that named
    // the next. Growing from one acceptor to three is also safe: a majority that has not seen the change holds no value that it
    // could write.
    private static bool MayFollow(RegisterState from, RegisterState to)
    {
        var before = from.Voters();
        var after = to.Voters();
        var removed = before.Voters.Count(node => !after.Contains(node));
        var added = after.Voters.Count(node => !before.Contains(node));
        return removed + added == 1 || (before.Voters.Count == 1 && removed == 0 && added == 2);
    }

    private RegisterStep Stop(RegisterStep step)
    {
        _phase = Phase.Idle;
        return step;
    }
}
