using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>The local state against which an incoming message is validated.</summary>
/// <param name="Seen">The highest ballot that the node has seen.</param>
/// <param name="Decided">The last slot that the node knows to be decided.</param>
/// <param name="Options">The settings, which are the same on all nodes.</param>
internal readonly record struct KnownState(Ballot Seen, Slot Decided, ReplicaOptions Options);

/// <summary>
/// Validates messages from peers. An invalid message is rejected before it changes any state: its sender is faulty or
/// compromised, and its content would otherwise be persisted and replicated. A correct node never reaches these limits, even
/// after years.
/// </summary>
internal static class MessageValidator
{
    /// <summary>
    /// The highest valid slot. The journal has keys for twice as many. Reaching it takes 3 years at 100,000 slots per second,
    /// or 280 years at 1,000.
    /// </summary>
    public const long MaxSlot = 1L << 43;

    /// <summary>
    /// How far a candidate may lag behind a voter whose promise it needs: about 1,000 slots at the pre-vote, plus those decided
    /// since.
    /// </summary>
    private const long MaxCandidateLag = 1 << 16;

    /// <summary>Returns the reason why a message is invalid, or null if it is valid.</summary>
    public static string? Validate(NodeId from, Message message, KnownState known, DecodedBatchCache batches) => message switch
    {
        Prepare prepare => Validate(prepare.Ballot, from, known) ?? Validate(prepare.From),
        Accept accept => Validate(accept, from, known, batches),
        Heartbeat heartbeat => Validate(heartbeat, from, known),
        PreVote preVote => Validate(preVote.Applied),
        Fetch fetch => Validate(fetch.From),
        Promise promise => Validate(promise, known, batches),
        Rejected rejected => Validate(rejected.Promised, known),
        PreVoteReply reply => Validate(reply.Promised, known),
        AlreadyDecided decided => Validate(decided.ReleasedTo),
        HeartbeatReply reply => Validate(reply.Applied) ?? Validate(reply.HighestAccepted),
        AppliedReply reply => Validate(reply.Applied),
        HighestAccepted highest => Validate(highest.Slot),
        Fetched fetched => Validate(fetched, known, batches),
        AppliedQuery or HighestAcceptedQuery or Accepted => null,
        _ => "its type is unknown",
    };

    private static string? Validate(Heartbeat heartbeat, NodeId from, KnownState known)
    {
        if ((Validate(heartbeat.Ballot, from, known) ?? Validate(heartbeat.DecidedTo)) is { } problem)
        {
            return problem;
        }

        var lastProposed = heartbeat.DecidedTo + known.Options.Alpha;
        return heartbeat.Confirmed > lastProposed || heartbeat.VotedTo > lastProposed
            ? "it confirms votes for slots that cannot have been proposed yet"
            : null;
    }

    private static string? Validate(Accept accept, NodeId from, KnownState known, DecodedBatchCache batches)
    {
        if (accept.Entry is not { Batch: not null } entry)
        {
            return "it has no batch";
        }

        if ((Validate(entry.Ballot, from, known) ?? Validate(entry.Slot) ?? Validate(accept.DecidedTo)) is { } problem)
        {
            return problem;
        }

        if (entry.Slot - accept.DecidedTo > known.Options.Alpha)
        {
            return $"it proposes in slot {entry.Slot}, but the last decided slot is {accept.DecidedTo}";
        }

        return batches.TryRead(entry) ? null : "this version cannot read its batch";
    }

    private static string? Validate(Promise promise, KnownState known, DecodedBatchCache batches)
    {
        // The limit must cover every slot that a voter may accept, or one accepted entry would invalidate its promises forever.
        var last = Slot.Max(known.Decided, promise.ReleasedTo) + known.Options.VoterLagSlots + MaxCandidateLag;
        var problem = Validate(promise.ReleasedTo) ?? Validate(promise.Entries, ballot => ballot <= promise.Ballot, batches);
        if (problem is not null)
        {
            return problem;
        }

        if (promise.Entries.Length == 0)
        {
            return promise.More ? "it has no entries but announces more" : null;
        }

        return promise.Entries[^1].Slot > last
            ? $"it accepted slot {promise.Entries[^1].Slot}, far beyond the last decided slot"
            : null;
    }

    private static string? Validate(Fetched fetched, KnownState known, DecodedBatchCache batches) =>
        Validate(fetched.DecidedTo) ?? Validate(fetched.Ballot, known)
        ?? Validate(fetched.Entries, ballot => ballot.IsValidInReply(known.Seen), batches)
            ?? (fetched.Entries.Length > 0 && fetched.Entries[^1].Slot - fetched.Entries[0].Slot != fetched.Entries.Length - 1
                ? "its slots are not consecutive"
                : !fetched.Leader.IsNone && !NodeId.TryParse(fetched.Leader.Value, out _) ? "its leader id is invalid"
                : null);

    private static string? Validate(AcceptedEntry[]? entries, Predicate<Ballot> isValid, DecodedBatchCache batches)
    {
        if (entries is null)
        {
            return "it has no entry list";
        }

        var (slot, owner) = (Slot.Zero, NodeId.None);
        foreach (var entry in entries)
        {
            if (entry is not { Batch: not null } || entry.Slot <= slot || entry.Slot.Value > MaxSlot || !isValid(entry.Ballot))
            {
                return "it has an entry that no node can have accepted";
            }

            if (entry.Ballot.Node != owner && !NodeId.TryParse(entry.Ballot.Node.Value, out owner))
            {
                return "it has an entry with an invalid node id";
            }

            if (!batches.TryRead(entry))
            {
                return $"this version cannot read its batch in slot {entry.Slot}";
            }

            slot = entry.Slot;
        }

        return null;
    }

    /// <summary>
    /// Checks that the sender owns the ballot. A promise is persisted with the owner's id, so the id must be parsable.
    /// </summary>
    private static string? Validate(Ballot ballot, NodeId from, KnownState known) =>
        ballot.Node != from ? $"node {from} used another node's ballot {ballot}"
        : ballot <= known.Seen ? null
        : !ballot.IsValidInRequest(known.Seen) ? $"ballot {ballot} is too far above the highest known ballot, {known.Seen}"
        : NodeId.TryParse(ballot.Node.Value, out _) ? null
        : "its ballot has no valid owner";

    private static string? Validate(Ballot reported, KnownState known) =>
        reported <= known.Seen ? null
        : reported.IsValidInReply(known.Seen) && NodeId.TryParse(reported.Node.Value, out _) ? null
        : $"no node can have promised ballot {reported}";

    private static string? Validate(Slot slot) => slot.Value is >= 0 and <= MaxSlot ? null : $"slot {slot} is out of range";
}
