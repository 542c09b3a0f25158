using System.Diagnostics.CodeAnalysis;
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

    // The followers that have since replied that they will decide that slot.
    private readonly SortedSet<NodeId> _ready = [];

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

    /// <summary>Records whether a follower has watches, and whether the last report was of use to it.</summary>
    public void OnReply(NodeId follower, HeartbeatReply reply)
    {
        if (reply.DecidesTo >= ReportedTo)
        {
            _ready.Add(follower);
        }

        if (reply.HasWatches)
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
    /// <param name="reportsToWatches">Whether the followers with watches get a report.</param>
    [SuppressMessage("Maintainability", "CA1517", Justification = "The analyzer misses the assignment through a ref variable.")]
    public void OnProposed(Span<Outgoing> accepts, VotingConfiguration voters, bool isQueueEmpty, bool reportsToWatches)
    {
        foreach (ref var outgoing in accepts)
        {
            var isWatched = reportsToWatches && _withWatches.Contains(outgoing.To);
            if ((isWatched || _withWaitingCommands.Contains(outgoing.To)) && voters.IsQuorum(self, outgoing.To))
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
        _ready.Clear();
        foreach (var follower in recipients)
        {
            // The reply to this report asks for the next one, so reports never fill the window of a silent follower.
            var expected = _expected[follower];
            if (expected == voted && _withWatches.Remove(follower))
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

    /// <summary>Returns whether any follower with watches was sent the report of a slot.</summary>
    public bool HasInformed(Slot slot) => slot == ReportedTo && _informed.Count > 0;

    /// <summary>Returns whether a follower has watches, and was sent the report of <see cref="ReportedTo"/>.</summary>
    public bool IsInformed(NodeId follower) => _informed.Contains(follower);

    /// <summary>Returns whether a follower needs only its own vote to decide <see cref="ReportedTo"/>.</summary>
    public bool IsReady(NodeId follower) => _ready.Contains(follower);

    /// <summary>Ends the term. The next leader recovers every reported slot that was decided.</summary>
    public void Reset()
    {
        _withWaitingCommands.Clear();
        _withWatches.Clear();
        _informed.Clear();
        _ready.Clear();
        _expected.Clear();
        ReportedTo = Slot.Zero;
    }
}
