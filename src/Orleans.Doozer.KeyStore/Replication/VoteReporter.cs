using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The leader's side of <see cref="EarlyDecisions"/>: it chooses the followers to which it reports its own durable votes. A
/// report costs a message, so only a follower that waits for a write across a slow link gets one.
/// </summary>
internal sealed class VoteReporter(NodeId self, FlowControl flow)
{
    private const long SlowRoundTripMs = 1;
    private readonly SortedSet<NodeId> _withWaitingCommands = [];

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

    /// <summary>Marks the Accept messages of a new batch that a report will follow.</summary>
    /// <param name="accepts">The messages, one for each voter.</param>
    /// <param name="voters">The voters of the batch's slot.</param>
    /// <param name="isQueueEmpty">Whether the batch took the last waiting command.</param>
    public void OnProposed(Span<Outgoing> accepts, VotingConfiguration voters, bool isQueueEmpty)
    {
        foreach (ref var outgoing in accepts)
        {
            if (_withWaitingCommands.Contains(outgoing.To) && voters.IsQuorum(self, outgoing.To))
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
        foreach (var follower in recipients.Where(follower => _expected[follower] <= voted))
        {
            _expected.Remove(follower);
        }

        ReportedTo = voted;
        return recipients;
    }

    /// <summary>Ends the term. The next leader recovers every reported slot that was decided.</summary>
    public void Reset()
    {
        _withWaitingCommands.Clear();
        _expected.Clear();
        ReportedTo = Slot.Zero;
    }
}
