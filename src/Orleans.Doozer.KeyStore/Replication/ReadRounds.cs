using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Linearizable reads without the leader. A round asks the voters for their highest voted slots, and waits until no majority
/// can have voted for a slot that is not applied locally. A write acknowledged before the round began has the votes of a
/// majority. A slot with only a minority of votes, because the other disks are full, stops blocking reads once all voters have
/// replied. One round serves all readers that were waiting when it started.
/// </summary>
internal sealed class ReadRounds(NodeId self, ConsensusTimes times)
{
    private readonly List<AnsweredRound> _awaitingApply = [];
    private Dictionary<NodeId, Slot> _answers = [];
    private IReadOnlyList<VotingConfiguration> _configurations = [];
    private List<long> _waiting = [];
    private List<long> _reading = [];
    private RetryTimer? _retry;
    private Slot _scheduled;
    private long _round;

    public void Add(long token) => _waiting.Add(token);

    /// <summary>Cancels a reader. Without a majority no round completes, so readers would otherwise accumulate.</summary>
    public void Remove(long token)
    {
        _waiting.Remove(token);
        _awaitingApply.ForEach(answered => answered.Tokens.Remove(token));
        if (_reading.Remove(token) && _reading.Count == 0)
        {
            // No readers remain; stop the round.
            _retry = null;
        }
    }

    /// <summary>Starts a round if readers wait and none is under way.</summary>
    public void Start(Slot applied, Slot ownVoted, ConfigurationSchedule schedule, long alpha, long nowMs, Effects effects)
    {
        // The voters of an old configuration may be gone permanently, so a round that waits for them restarts with the new
        // ones.
        if (_retry is not null && (!ReferenceEquals(_configurations[0], schedule.For(applied.Next)) || _scheduled != schedule.Latest.From))
        {
            _retry = null;
            _waiting.AddRange(_reading);
            _reading = [];
        }

        if (_retry is not null || _waiting.Count == 0)
        {
            return;
        }

        (_reading, _waiting) = (_waiting, []);
        _round++;
        _configurations = schedule.Between(applied.Next, applied + alpha);
        _scheduled = schedule.Latest.From;
        _answers = new() { [self] = ownVoted };
        _retry = new RetryTimer(times, nowMs);
        SendQueries(effects);
        CompleteIfQuorum(nowMs);
    }

    public void Receive(NodeId from, HighestAccepted answer, long nowMs)
    {
        if (_retry is not null && answer.Round == _round)
        {
            _answers.TryAdd(from, answer.Slot);
            CompleteIfQuorum(nowMs);
        }
        else
        {
            _awaitingApply.Find(answered => answered.Round == answer.Round)?.Answers.TryAdd(from, answer.Slot);
        }
    }

    /// <summary>
    /// Releases the readers whose round is fully applied. If the voters changed since the round began, another majority may
    /// have acknowledged writes that this one never saw, so those readers start over.
    /// </summary>
    public void OnApplied(Slot applied, ConfigurationSchedule schedule, List<long> ready)
    {
        for (var i = _awaitingApply.Count - 1; i >= 0; i--)
        {
            if (_awaitingApply[i] is { } answered && !answered.MayMissWrites(applied))
            {
                (answered.Scheduled == schedule.Latest.From ? ready : _waiting).AddRange(answered.Tokens);
                _awaitingApply.RemoveAt(i);
            }
        }
    }

    public void Tick(long nowMs, Effects effects)
    {
        // The awaited slot may be known only to a failed voter and never be decided, so a new round asks the remaining voters.
        for (var i = _awaitingApply.Count - 1; i >= 0; i--)
        {
            if (nowMs >= _awaitingApply[i].DeadlineMs)
            {
                _waiting.AddRange(_awaitingApply[i].Tokens);
                _awaitingApply.RemoveAt(i);
            }
        }

        if (_retry is not null && _retry.IsDue(nowMs))
        {
            SendQueries(effects);
        }
    }

    private void SendQueries(Effects effects)
    {
        var asked = new SortedSet<NodeId>(_answers.Keys);
        foreach (var configuration in _configurations)
        {
            foreach (var voter in configuration.Voters)
            {
                if (asked.Add(voter))
                {
                    effects.Messages.Add(new(voter, new HighestAcceptedQuery(_round)));
                }
            }
        }
    }

    private void CompleteIfQuorum(long nowMs)
    {
        foreach (var configuration in _configurations)
        {
            if (!configuration.IsQuorum(_answers.ContainsKey))
            {
                return;
            }
        }

        _retry = null;
        _awaitingApply.Add(new(_round, _answers, _configurations, _scheduled, nowMs + (2 * times.ElectionMaxMs), _reading));
        _reading = [];
    }

    /// <summary>A round that a majority has answered. Replies from the other voters may still arrive.</summary>
    private sealed record AnsweredRound(
        long Round,
        Dictionary<NodeId, Slot> Answers,
        IReadOnlyList<VotingConfiguration> Asked,
        Slot Scheduled,
        long DeadlineMs,
        List<long> Tokens)
    {
        /// <summary>Whether a majority may have voted for a later slot before it was asked.</summary>
        public bool MayMissWrites(Slot applied)
        {
            foreach (var configuration in Asked)
            {
                var count = 0;
                for (var i = 0; i < configuration.Voters.Count; i++)
                {
                    count += !Answers.TryGetValue(configuration.Voters[i], out var voted) || voted > applied ? 1 : 0;
                }

                if (count >= configuration.QuorumSize)
                {
                    return true;
                }
            }

            return false;
        }
    }
}
