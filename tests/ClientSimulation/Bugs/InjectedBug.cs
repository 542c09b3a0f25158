namespace Orleans.Doozer.ClientSimulation;

/// <summary>A bug that <see cref="BugInjector"/> gives to every client, to show that a check can fail.</summary>
internal enum InjectedBug
{
    None,

    /// <summary>A lease's validity is counted from the reply instead of the request.</summary>
    LeaseCountedFromReply,

    /// <summary>The client relies on twice the TTL that it requested for a lease.</summary>
    LeaseTtlOverestimated,

    /// <summary>A write through a lock is sent without the condition that the lock is held.</summary>
    FencingConditionOmitted,

    /// <summary>A watch that moves to a new stream skips a revision.</summary>
    WatchResumesOneRevisionLate,

    /// <summary>A watch that falls back to long polls repeats a revision.</summary>
    WatchResumesOneRevisionEarly,

    /// <summary>The timeout of a watch's probe doubles with each failure, without a cap.</summary>
    ProbeTimeoutUncapped,

    /// <summary>A run is recorded as ended while its work is still in progress.</summary>
    RunNotAwaited,

    /// <summary>A run that was canceled is recorded as ended, so it is not retried.</summary>
    CanceledRunRecordedAsEnded,

    /// <summary>A late run covers only its last due time.</summary>
    MissedDueTimesDropped,

    /// <summary>The lease of a run's claim is queried instead of renewed.</summary>
    ClaimNotRenewed,

    /// <summary>The estimate of the store's time runs ahead, so runs start early.</summary>
    StoreTimeOverestimated,

    /// <summary>A call's deadline does not advance.</summary>
    DeadlineNeverExpires,

    /// <summary>The policy does not learn that a connection has closed, so it does not reconnect.</summary>
    ClosedConnectionNotReported,

    /// <summary>A request whose connection closes counts as not sent.</summary>
    SentWriteReportedAsUnsent,

    /// <summary>The policy does not learn a node's cluster.</summary>
    ClusterIdIgnored,

    /// <summary>The client keeps its first grain keys, wherever Orleans has pinned them.</summary>
    RoutesNeverSpread,

    /// <summary>The retry budget allows every resend.</summary>
    RetriesUnlimited,

    /// <summary>A failed run is retried immediately.</summary>
    RetryNotDelayed,

    /// <summary>A failed run is completed without its retry.</summary>
    RetryNotStored,

    /// <summary>A run's token is never canceled.</summary>
    CancellationIgnored,

    /// <summary>A backlog's consumer deletes an item without checking that it still exists.</summary>
    ItemTakenUnconditionally,

    /// <summary>Each attempt of an atomic addition is a new request.</summary>
    AdditionRepeated,

    /// <summary>The end of each page of a watch counts as the end of a transaction.</summary>
    PageEndsTransaction,

    /// <summary>The client reads only the last page of each request, and drops those that the node pushes before it.</summary>
    PushedPagesIgnored,

    /// <summary>The client passes on the pages that are pushed over Orleans in the order of their arrival.</summary>
    PageNumbersIgnored,

    /// <summary>The client accepts a reply without waiting for the pages that were pushed before it.</summary>
    PageCountIgnored,

    /// <summary>A lock's waiter assumes that its own entry still exists.</summary>
    OwnEntryNotVerified,

    /// <summary>A double barrier does not learn that its lease has ended.</summary>
    BarrierIgnoresLostLease,

    /// <summary>A paused job does not repeat an interrupted manual run.</summary>
    PausedRunNotRepeated,

    /// <summary>A probe reads the node's own state, so that an isolated node appears to serve.</summary>
    ProbeNeedsNoMajority,

    /// <summary>A semaphore's waiter watches only its nearest predecessor, as a lock's waiter does.</summary>
    OnlyNearestPredecessorWatched,

    /// <summary>A semaphore's waiter counts one predecessor too few.</summary>
    PredecessorNotCounted,

    /// <summary>A command gives each attempt of a write a new request ID.</summary>
    CommandRepeatsItsWrite,

    /// <summary>A command's check of the quorum reads the node's own state.</summary>
    QuorumCheckIsLocal,

    /// <summary>A command's long poll starts one revision late.</summary>
    PollSkipsARevision,
}
