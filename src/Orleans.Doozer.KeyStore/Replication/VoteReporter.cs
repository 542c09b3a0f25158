using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The leader's side of <see cref="EarlyDecisions"/>: it chooses the followers to which it reports its own durable votes. A
/// report costs a message, so only two kinds of follower get one: a follower that waits for a write across a slow link, and a
/// follower with watches, for which the report replaces the announcement of a single write.
/// </summary>
internal sealed class VoteReporter(NodeId self, FlowControl flow)
{
    private const long SlowRoundTripMs = 1;
    private readonly SortedSet<NodeId> _withWaitingCommands = [];
    private readonly SortedSet<NodeId> _withWatches = [];

    // The followers with watches that count their own vote for ReportedTo, and were sent its report.
    private readonly List<NodeId> _informed = [];

    // The newest slot for which each follower expects a report.
    private readonly SortedDictionary<NodeId, Slot> _expected = [];

    /// <summary>Gets the last slot that a follower may have applied and acknowledged before this leader.</summary>
    public Slot ReportedTo { get; private set; }

    /// <summary>Records that a command from a follower has joined the queue.</summary>
    public void OnForwarded(NodeId follower)
    {
        if (flow.ShortestRoundTripMs(follower) >= SlowRoundTripMs)
        {
            _withWaitingCommands.Add(follower);
        }
    }

    /// <summary>Records whether a follower has watches.</summary>
    public void OnReply(NodeId follower, bool hasWatches)
    {
        if (hasWatches)
        {
            _withWatches.Add(follower);
        }
        else
        {
            _withWatches.Remove(follower);
        }
    }

    /// <summary>Marks the Accept messages of a new batch that a report will follow.</summary>
    /// <param name="accepts">The messages, one for each voter.</param>
    /// <param name="voters">The voters of the batch's slot.</param>
    /// <param name="isQueueEmpty">Whether the batch took the last waiting command.</param>
    /// <param name="isAlone">Whether no other batch is expected soon, whose Accept would announce this one.</param>
    public void OnProposed(Span<Outgoing> accepts, VotingConfiguration voters, bool isQueueEmpty, bool isAlone)
    {
        foreach (ref var outgoing in accepts)
        {
            var isWaiting = _withWaitingCommands.Contains(outgoing.To) || (isAlone && _withWatches.Contains(outgoing.To));
            if (isWaiting && voters.IsQuorum(self, outgoing.To))
            {
                var accept = (Accept)outgoing.Message;
                outgoing = outgoing with { Message = accept with { IsReported = true } };
                _expected[outgoing.To] = accept.Entry.Slot;
            }
        }

        if (isQueueEmpty)
        {
            _withWaitingCommands.Clear();
        }
    }

    /// <summary>Returns the followers that must now learn that this leader's votes up to a slot are durable.</summary>
    public List<NodeId>? TakeRecipients(Slot voted, Slot applied)
    {
        if (_expected.Count == 0 || voted <= Slot.Max(ReportedTo, applied))
        {
            return null;
        }

        var recipients = _expected.Keys.ToList();
        _informed.Clear();
        foreach (var follower in recipients)
        {
            var expected = _expected[follower];
            if (expected == voted && _withWatches.Contains(follower))
            {
                _informed.Add(follower);
            }

            if (expected <= voted)
            {
                _expected.Remove(follower);
            }
        }

        ReportedTo = voted;
        return recipients;
    }

    /// <summary>Returns the followers with watches that can decide a slot without its announcement.</summary>
    public IReadOnlyList<NodeId> FindInformed(Slot slot) => slot == ReportedTo ? _informed : Array.Empty<NodeId>();

    /// <summary>Ends the term. The next leader recovers every reported slot that was decided.</summary>
    public void Reset()
    {
        _withWaitingCommands.Clear();
        _withWatches.Clear();
        _informed.Clear();
        _expected.Clear();
        ReportedTo = Slot.Zero;
    }
}
