using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The options of a replica. The defaults are those of a node with the default history; a node derives the snapshot limits from
/// its history setting.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReplicaOptions
{
    /// <summary>
    /// Gets the maximum number of undecided slots, which is also the number of slots after which a voter change takes effect.
    /// It determines which votes count, so it must be the same on all nodes and must never change.
    /// </summary>
    public long Alpha { get; init; } = 64;

    /// <summary>Gets the timing options of the protocol.</summary>
    public ConsensusTimes Times { get; init; } = new();

    /// <summary>Gets how far <see cref="BallotBackoff"/> extends an election timeout. The default is 20,000.</summary>
    public long MaxElectionMs { get; init; } = 20_000;

    /// <summary>Gets the options for managing the voters.</summary>
    public VoterOptions Voters { get; init; } = new();

    /// <summary>Gets the retention limits of the state machine.</summary>
    public StateMachineOptions State { get; init; } = new();

    /// <summary>Gets the size limit of a batch in bytes. A larger command gets its own batch. The default is 512 KiB.</summary>
    public int BatchBytes { get; init; } = 512 * 1024;

    /// <summary>Gets the maximum number of commands in a batch. The default is 4,096.</summary>
    public int BatchCommands { get; init; } = 4096;

    /// <summary>
    /// Gets the size limit of the leader's command queue in bytes. A larger command is accepted only into an empty queue. The
    /// default is 64 MiB.
    /// </summary>
    public long WaitingBytes { get; init; } = 64L << 20;

    /// <summary>
    /// Gets the maximum number of undecided batches on a fast network (see <see cref="BatchPacer"/>). At the limit, arriving
    /// commands accumulate for the next batch. The default is 2: one batch is assembled while another is written to disk, and a
    /// third gains nothing.
    /// </summary>
    public int PipelinedBatches { get; init; } = 2;

    /// <summary>
    /// Gets how many slots a candidate may lag behind a voter and still get its pre-vote. The default is 1,024.
    /// </summary>
    public long CandidateLagSlots { get; init; } = 1024;

    /// <summary>
    /// Gets the lag, in slots, beyond which a voter stops voting until it has caught up. Such a voter cannot verify the others'
    /// progress, and the next leader must fill all slots up to the highest accepted one, which takes a few seconds for this
    /// many. The default is 262,144, or several minutes of full load.
    /// </summary>
    public long VoterLagSlots { get; init; } = 1 << 18;

    /// <summary>
    /// Gets how many bytes of batches, beyond <see cref="LogMemoryBytes"/>, a lagging voter accepts before it stops voting until
    /// it has caught up. A vote stays in memory until its slot is applied. It may differ between nodes. The default is 256 MiB.
    /// </summary>
    public long VoterLagBytes { get; init; } = 256L << 20;

    /// <summary>
    /// Gets how many log slots a new base snapshot must free to be due. Each node scales this limit and the next two by a
    /// random 75% to 125%, so that the nodes do not all write at once. The default is 25,000.
    /// </summary>
    public long SnapshotSlots { get; init; } = 25_000;

    /// <summary>
    /// Gets how many freed revisions also make a snapshot due. Half of the store's file count applies if it is higher, so that
    /// a large store is not rewritten for a few changes. The default is 100,000.
    /// </summary>
    public long SnapshotRevisions { get; init; } = 100_000;

    /// <summary>
    /// Gets how many freed bytes of the on-disk log also make a snapshot due. Half of the store's size applies if it is
    /// higher. The default is 64 MiB.
    /// </summary>
    public long SnapshotBytes { get; init; } = 64L << 20;

    /// <summary>Gets the shortest time between two snapshots that purges make due. The default is one hour.</summary>
    public long ErasureIntervalMs { get; init; } = 3_600_000;

    /// <summary>Gets how much later each voter takes such a snapshot than the previous one. The default is 60,000.</summary>
    public long ErasureStaggerMs { get; init; } = 60_000;

    /// <summary>
    /// Gets how many bytes of applied batches stay in memory for slightly lagging nodes. Older batches are read from the
    /// journal when fetched. It may differ between nodes. The default is 4 MiB.
    /// </summary>
    public long LogMemoryBytes { get; init; } = 4L << 20;

    /// <summary>
    /// Gets how many bytes of unacknowledged batches a leader may have sent to all other voters together. Each voter gets an
    /// equal part, and at least one batch. The default is 16 MiB.
    /// </summary>
    public long WindowBytes { get; init; } = 16L << 20;

    /// <summary>Gets the approximate size of a reply to a fetch, which has at least one entry. The default is 1 MiB.</summary>
    public int FetchBytes { get; init; } = 1 << 20;

    /// <summary>Gets the memory for the decoded commands of batches that are not applied yet. The default is 64 MiB.</summary>
    public long DecodedBytes { get; init; } = 64L << 20;

    /// <summary>
    /// Gets how many bytes of the log stay on disk, beyond the history, for nodes that copy a snapshot. The default is 1 GiB.
    /// </summary>
    public long RetainedLogBytes { get; init; } = 1L << 30;

    /// <summary>
    /// Gets how long that log is retained for a node that requests nothing. The node must decode and save the snapshot in this
    /// time. The default is 120,000.
    /// </summary>
    public long RetainedLogMs { get; init; } = 120_000;
}
