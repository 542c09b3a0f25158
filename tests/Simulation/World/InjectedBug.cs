namespace Orleans.Doozer.Simulation;

/// <summary>
/// Bugs injected into the host, disk or network around the production classes, to prove that the checkers detect them.
/// </summary>
internal enum InjectedBug
{
    None,

    /// <summary>The disk forgets the promise at a restart.</summary>
    PromiseLostAtRestart,

    /// <summary>The host sends Promise and Accepted before the sync.</summary>
    ReplyBeforeSync,

    /// <summary>The host queues a step's replies before its writes, so an earlier sync releases them.</summary>
    ReplyBeforeWrites,

    /// <summary>The disk reports success and drops some accepted entries.</summary>
    DiskLosesWrites,

    /// <summary>Promises arrive without the highest entry that was accepted.</summary>
    PromiseHidesHighestVote,

    /// <summary>A linearizable read consults only the local acceptor.</summary>
    ReadWithoutQuorum,

    /// <summary>The host does not notify the acceptor that its votes were sent.</summary>
    SentVotesNotRecorded,

    /// <summary>An emptied disk comes back under the same NodeId.</summary>
    WipedDiskKeepsId,

    /// <summary>A node restarts with its disk as of the previous start, as if from a VM snapshot.</summary>
    StaleDiskRestored,

    /// <summary>Snapshots lack the effects of their last batch.</summary>
    SnapshotMissesLastBatch,

    /// <summary>The log is truncated one slot above the base snapshot.</summary>
    TruncatedOneTooFar,

    /// <summary>The host strips the request ids from commands.</summary>
    RequestIdsDropped,

    /// <summary>A follower applies whatever its acceptor holds up to the announced slot, whatever the ballot.</summary>
    LearnerMixesBallots,

    /// <summary>A restarted node reuses its previous ballot.</summary>
    BallotReusedAtRestart,

    /// <summary>At a restart, all accepted entries count as decided.</summary>
    AcceptedIsDecidedAtRestart,

    /// <summary>Fetched returns entries that are accepted but not applied.</summary>
    FetchReturnsUndecided,

    /// <summary>On one node a change of voters comes into force one slot early.</summary>
    ConfigurationOneSlotEarly,

    /// <summary>One vote is forged, so a quorum is one vote short.</summary>
    VoteForged,

    /// <summary>New voters claim to hold all slots before theirs.</summary>
    ReconfigurationBarrierSkipped,

    /// <summary>An acceptor accepts a batch with a ballot below its promise.</summary>
    AcceptsBelowPromise,

    /// <summary>One node uses an alpha that is too large by one.</summary>
    ProposesBeyondAlpha,

    /// <summary>The first fetched entry is dropped, and the others shift into its place.</summary>
    LearnerSkipsGap,

    /// <summary>A retry uses a new request ID, so it is not deduplicated.</summary>
    RetriesAreNewRequests,

    /// <summary>A leader answers a retry only after a further commit, even if the first attempt is applied or pending.</summary>
    RetryNeedsOwnCommit,

    /// <summary>A watcher resumes one revision late.</summary>
    WatchResumesOneLate,

    /// <summary>The loader reads a record torn by a crash.</summary>
    TornRecordRead,

    /// <summary>The loader ignores record checksums.</summary>
    ChecksumsIgnored,

    /// <summary>The loader does not compare the journal with its lower bound.</summary>
    BoundIgnored,

    /// <summary>The lower bound includes writes that are not synced yet.</summary>
    BoundWrittenBeforeSync,

    /// <summary>The loader omits a damaged undecided vote, as it does a decided entry.</summary>
    DamagedVoteSkipped,

    /// <summary>A node with a hole below its decided mark treats those slots as undecided, and votes.</summary>
    HoleLowersDecidedMark,

    /// <summary>A node that started with damage votes before its new snapshot is durable.</summary>
    RepairReportedBeforeSync,

    /// <summary>A damaged snapshot is replaced by a peer's, even if that is below the local truncation mark.</summary>
    RepairSavesOlderSnapshot,

    /// <summary>A running node neither scrubs nor reports a failed read.</summary>
    DamageNotReported,

    /// <summary>An Accept announces its own slot as decided.</summary>
    AcceptMarksOwnSlotDecided,

    /// <summary>Journal reads for peers go beyond the decided slots.</summary>
    JournalReturnsUndecided,

    /// <summary>The base snapshot holds the newest state, so earlier history is lost at the next restart.</summary>
    SnapshotOfNewestState,

    /// <summary>A leader treats its heartbeats as acknowledged, and renews leases without a majority.</summary>
    RenewalWithoutMajority,

    /// <summary>A leader acknowledges the renewal of a lease whose revocation it has proposed.</summary>
    RenewalAfterRevocation,

    /// <summary>A new leader deducts the time that leases had already used.</summary>
    LeaseDeadlinesInherited,

    /// <summary>The time for which a leader was paused counts against its leases.</summary>
    LeaderPauseShortensLeases,

    /// <summary>A leader checks its leases only when it sends a heartbeat, however rarely that is.</summary>
    LeasesCheckedOnlyAtHeartbeat,

    /// <summary>Only the leader tracks the deadlines of files, so a new leader never deletes the earlier ones.</summary>
    DeadlinesKnownOnlyToLeader,

    /// <summary>The simulated client measures the TTL from the reply instead of from before the request.</summary>
    LeaseCountedFromReply,

    /// <summary>The simulated client considers its lease lost only after the full TTL, despite clock drift.</summary>
    LeaseLostWithoutMargin,

    /// <summary>Copying another cluster's tree registers its nodes as members of this cluster.</summary>
    ForeignMembersCopied,

    /// <summary>Impossible messages are trusted like a node's messages to itself.</summary>
    InvalidMessagesAccepted,

    /// <summary>A node claims to support a format that only a newer version reads.</summary>
    UnsupportedFormatAdvertised,

    /// <summary>The host reads the wall clock only at startup.</summary>
    ClockReadOnlyAtStartup,

    /// <summary>A node grants pre-votes even though it hears from the leader.</summary>
    PreVoteIgnoresLeader,

    /// <summary>An idle leader sends fewer heartbeats without announcing the longer interval.</summary>
    HeartbeatIntervalNotAnnounced,

    /// <summary>
    /// A leader assumes that recent followers still follow it, because they would have to wait for a timeout before voting for
    /// another node.
    /// </summary>
    ReadReliesOnElectionTimeout,

    /// <summary>The placement policy has the same name on all nodes, but a different result on each.</summary>
    PolicyDiffersByNode,

    /// <summary>A follower takes every heartbeat for an offer of leadership.</summary>
    TakesOverWithoutOffer,

    /// <summary>The host reports each request as having left the send queue, without waiting for a reply.</summary>
    SendQueueNotCounted,

    /// <summary>Every fetched page triggers another fetch, even a duplicate.</summary>
    EveryPageFetchesAnother,

    /// <summary>The source of a snapshot does not retain the log that follows it.</summary>
    LogNotRetainedForCopy,

    /// <summary>The host does not report the backlog of its disk.</summary>
    DiskBacklogIgnored,

    /// <summary>The host does not report that a sync has not completed.</summary>
    HungDiskNotReported,

    /// <summary>A ballot has the configured timeouts, however many before it have decided nothing.</summary>
    TimeoutsNeverGrow,

    /// <summary>A reply frees all earlier requests, as if there were only one connection to a peer.</summary>
    ReplyFreesEarlierRequests,

    /// <summary>The host never closes a connection that has stalled.</summary>
    StalledConnectionKept,

    /// <summary>A snapshot omits the versions of the versioned directories.</summary>
    SnapshotOmitsVersions,

    /// <summary>A leader reports its vote together with the Accept, before its own sync.</summary>
    VoteReportedBeforeSync,

    /// <summary>A follower counts its own vote before its sync.</summary>
    OwnVoteCountedBeforeSync,

    /// <summary>A leader answers a lease request from its state, although a follower has applied later slots.</summary>
    LeaseReplyPrecedesReportedSlots,

    /// <summary>A leader waits for a reported grant, but renews a lease whose revocation a follower has applied.</summary>
    RenewalOvertakesRevocation,

    /// <summary>A leader's renewals wait for slots that do not affect their leases, and so for the followers' disks.</summary>
    RenewalWaitsForUnrelatedSlots,

    /// <summary>A leader answers a read from its state, although a follower's watches have seen later slots.</summary>
    LeaderReadPrecedesReportedSlots,

    /// <summary>A joining node does not publish that it has no disk, so the leader treats it like any other.</summary>
    MemoryNodeLooksDurable,

    /// <summary>A voter timeout of 0 disables the replacement of voters, but not the handover.</summary>
    ZeroTimeoutHandsOver,

    /// <summary>A node erases only after a snapshot of its own, and so not after a restart or a copied snapshot.</summary>
    ErasureNotResumed,
}
