using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Linearizable reads without the leader. A round asks the voters for their highest voted slots, and waits until no majority
/// can have voted for a slot that is not applied locally. A write acknowledged before the round began has the votes of a
/// majority. A slot with only a minority of votes, because the other disks are full, stops blocking reads once all voters have
/// replied. One round serves all readers that were waiting when it started. On a slow network, rounds
/// <see cref="Overlap"/>, and a round that completes also serves the readers of earlier ones.
/// </summary>
internal sealed class ReadRounds(NodeId self, ConsensusTimes times)
{
    // Both lists hold the oldest round first.
    private readonly List<Round> _awaitingQuorum = [];
    private readonly List<Round> _awaitingApply = [];
    private List<long> _waiting = [];
    private RetryTimer? _retry;
    private long _number;

    public void Add(long token) => _waiting.Add(token);

    /// <summary>Cancels a reader. Without a majority no round completes, so readers would otherwise accumulate.</summary>
    public void Remove(long token)
    {
        _waiting.Remove(token);
        _awaitingApply.ForEach(round => round.Tokens.Remove(token));
        _awaitingQuorum.ForEach(round => round.Tokens.Remove(token));
        _awaitingQuorum.RemoveAll(round => round.Tokens.Count == 0);
    }

    /// <summary>Starts a round if readers wait and the rounds in flight allow another.</summary>
    public void Start(Slot applied, Slot ownVoted, ConfigurationSchedule schedule, long alpha, long nowMs, Effects effects)
    {
        // The voters of an old configuration may be gone permanently, so rounds that wait for them restart with the new ones.
        if (_awaitingQuorum is [var oldest, ..] && !oldest.AsksVotersOf(schedule, applied))
        {
            _waiting.AddRange(_awaitingQuorum.SelectMany(round => round.Tokens));
            _awaitingQuorum.Clear();
        }

        if (_waiting.Count == 0 || !IsDue(nowMs, effects))
        {
            return;
        }

        var voters = schedule.Between(applied.Next, applied + alpha);
        var started = new Round(++_number, new() { [self] = ownVoted }, voters, schedule.Latest.From, nowMs, _waiting);
        _waiting = [];
        _awaitingQuorum.Add(started);
        _retry = new RetryTimer(times, nowMs);
        SendQueries(started, effects);
        CompleteIfQuorum(_awaitingQuorum.Count - 1, nowMs);
    }

    public void Receive(NodeId from, HighestAccepted answer, long nowMs)
    {
        var index = _awaitingQuorum.FindIndex(round => round.Number == answer.Round);
        if (index >= 0)
        {
            _awaitingQuorum[index].Answers.TryAdd(from, answer.Slot);
            CompleteIfQuorum(index, nowMs);
        }
        else if (_awaitingApply.Find(round => round.Number == answer.Round) is { } answered)
        {
            answered.Answers.TryAdd(from, answer.Slot);
            answered.UpdateAwaited();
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
            if (_awaitingApply[i] is { } answered && applied >= answered.Awaited)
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

        // The newest round serves all readers, so only that one is repeated.
        if (_awaitingQuorum is [.., var newest] && _retry!.IsDue(nowMs))
        {
            SendQueries(newest, effects);
        }
    }

    private static void SendQueries(Round round, Effects effects)
    {
        var asked = new SortedSet<NodeId>(round.Answers.Keys);
        foreach (var configuration in round.Asked)
        {
            foreach (var voter in configuration.Voters)
            {
                if (asked.Add(voter))
                {
                    effects.Messages.Add(new(voter, new HighestAcceptedQuery(round.Number)));
                }
            }
        }
    }

    private bool IsDue(long nowMs, Effects effects) => _awaitingQuorum.Count == 0
        || effects.IsDueOrWake(
            Overlap.NextStartMs(_awaitingQuorum.Count, _awaitingQuorum[0].StartedMs, _awaitingQuorum[^1].StartedMs), nowMs);

    private void CompleteIfQuorum(int index, long nowMs)
    {
        var round = _awaitingQuorum[index];
        foreach (var configuration in round.Asked)
        {
            if (!configuration.IsQuorum(round.Answers.ContainsKey))
            {
                return;
            }
        }

        for (var earlier = 0; earlier < index; earlier++)
        {
            round.Tokens.AddRange(_awaitingQuorum[earlier].Tokens);
        }

        _awaitingQuorum.RemoveRange(0, index + 1);
        round.DeadlineMs = nowMs + (2 * times.ElectionMaxMs);
        round.UpdateAwaited();
        _awaitingApply.Add(round);
    }

    /// <summary>One query to the voters. Replies may still arrive after a majority has answered.</summary>
    private sealed record Round(
        long Number,
        Dictionary<NodeId, Slot> Answers,
        IReadOnlyList<VotingConfiguration> Asked,
        Slot Scheduled,
        long StartedMs,
        List<long> Tokens)
    {
        /// <summary>Gets or sets when the round stops waiting for the slots that the voters reported.</summary>
        public long DeadlineMs { get; set; }

        /// <summary>
        /// Gets the lowest slot at which the readers miss no write. It is stored, because a lagging node compares it for many
        /// rounds in every step.
        /// </summary>
        public Slot Awaited { get; private set; } = new(long.MaxValue);

        /// <summary>Lowers <see cref="Awaited"/> as far as the answers allow.</summary>
        public void UpdateAwaited()
        {
            foreach (var voted in Answers.Values)
            {
                if (voted < Awaited && !MayMissWrites(voted))
                {
                    Awaited = voted;
                }
            }
        }

        public bool AsksVotersOf(ConfigurationSchedule schedule, Slot applied) =>
            ReferenceEquals(Asked[0], schedule.For(applied.Next)) && Scheduled == schedule.Latest.From;

        /// <summary>Whether a majority may have voted for a later slot before it was asked.</summary>
        private bool MayMissWrites(Slot applied)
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
