using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The actions that a step's inputs require. <see cref="ReplicaDriver"/> decides the order in which they run.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Effects
{
    /// <summary>Gets the journal writes, in order.</summary>
    public List<JournalWrite> Writes { get; } = [];

    /// <summary>Gets the messages to send, including those to this node, whose acceptor replies like any other.</summary>
    public List<Outgoing> Messages { get; } = [];

    /// <summary>
    /// Gets the votes that this node must receive itself once they are durable, for <see cref="EarlyDecisions"/>.
    /// </summary>
    public List<Accepted> OwnVotes { get; } = [];

    /// <summary>Gets the commands that have completed.</summary>
    public List<CommandCompletion> Completions { get; } = [];

    /// <summary>Answers to requests about leases.</summary>
    public List<LeaseAnswer> Leases { get; } = [];

    /// <summary>Readers that may now read <see cref="StateMachine.Current"/>.</summary>
    public List<long> Reads { get; } = [];

    /// <summary>Gets or sets the node to fetch a snapshot from because it truncated the needed log, or null.</summary>
    public NodeId? SnapshotFrom { get; set; }

    /// <summary>Gets or sets the state to save as the new base snapshot, or null if none is due.</summary>
    public (CapturedState State, IReadOnlyList<ConfigurationChange> Configurations)? SnapshotDue { get; set; }

    /// <summary>
    /// Gets or sets when to call <see cref="Replica.Tick"/> even without input, or null for the regular schedule.
    /// </summary>
    public long? WakeAtMs { get; set; }

    /// <summary>Requests a step at a time, unless an earlier one is requested.</summary>
    internal void WakeBy(long atMs) => WakeAtMs = Math.Min(WakeAtMs ?? atMs, atMs);

    /// <summary>Determines whether a time has come, and otherwise requests a step for it. Null means never.</summary>
    internal bool IsDueOrWake(long? dueMs, long nowMs)
    {
        if (dueMs > nowMs)
        {
            WakeBy(dueMs.Value);
        }

        return dueMs <= nowMs;
    }

    /// <summary>Empties it for the next step.</summary>
    public void Clear()
    {
        Writes.Clear();
        Messages.Clear();
        OwnVotes.Clear();
        Completions.Clear();
        Leases.Clear();
        Reads.Clear();
        SnapshotFrom = null;
        SnapshotDue = null;
        WakeAtMs = null;
    }
}

/// <summary>How a command completed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum CommandStatus
{
    /// <summary>The command was decided and applied. The outcome holds its result.</summary>
    Applied,

    /// <summary>
    /// The command was not proposed, because this node does not lead or its queue is full. A retry after a delay is safe.
    /// If the outcome has <see cref="DoozerErrorCode.LimitExceeded"/>, the leader has no memory for the command's files.
    /// </summary>
    NotProposed,

    /// <summary>The command was proposed, but this node lost leadership before the decision. It may still be decided.</summary>
    Unknown,

    /// <summary>It was not proposed: not all members run a version that can read it.</summary>
    Unreadable,

    /// <summary>It was not proposed: a majority of the resulting voters would be unresponsive.</summary>
    LosesQuorum,
}

/// <summary>The completion of one command.</summary>
/// <param name="Token">The token with which the host submitted the command.</param>
/// <param name="Status">How the command completed.</param>
/// <param name="Outcome">Its result, when applied.</param>
/// <param name="Slot">The slot it was decided in, when applied.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CommandCompletion(long Token, CommandStatus Status, CommandOutcome Outcome, Slot Slot);

/// <summary>The reply to a lease request.</summary>
/// <param name="Token">The token with which the host submitted the request.</param>
/// <param name="RemainingMs">The remaining milliseconds of each lease, or -1 for one that has expired or was revoked. Null if
/// this node does not lead, in which case nothing was renewed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct LeaseAnswer(long Token, int[]? RemainingMs);
