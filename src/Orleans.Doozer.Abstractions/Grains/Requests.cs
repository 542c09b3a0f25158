using System.Text.Json.Serialization;

namespace Orleans.Doozer.Grains;

/// <summary>
/// Identifies a write across all its retries. The store applies it at most once and gives each retry the original reply.
/// </summary>
/// <param name="Client">A random id of the client instance.</param>
/// <param name="Sequence">The sequence number of the write within that client.</param>
/// <param name="Since">
/// A log position reached before the first attempt, from any reply (<see cref="WriteReply.Position"/>). The store remembers
/// requests for a bounded range of its log. An older retry gets <see cref="DoozerErrorCode.OutcomeUnknown"/> instead of being
/// applied again.
/// </param>
[GenerateSerializer, Immutable, Alias("doozer.RequestId")]
public readonly record struct RequestId(
    [property: Id(0)] Guid Client, [property: Id(1)] long Sequence, [property: Id(2)] long Since);

/// <summary>A client's write. The receiving node validates and batches it, forwards it to the leader, and retries.</summary>
/// <param name="Id">
/// The id, which is the same for all retries. With <c>default</c>, the node assigns one, so a repeated call is a new write.
/// </param>
/// <param name="Transaction">The conditions and changes.</param>
/// <param name="Read">Paths to read immediately afterward, whether or not the conditions held; null for none.</param>
/// <param name="By">The caller, for the audit log. Required only for changes to the cluster's own files.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.WriteRequest")]
[method: JsonConstructor, Newtonsoft.Json.JsonConstructor]
public sealed record WriteRequest(
    [property: Id(0)] RequestId Id, [property: Id(1)] DoozerTransaction Transaction, [property: Id(2)] string[]? Read = null,
    [property: Id(3)] string? By = null)
{
    /// <summary>
    /// Creates a single write that applies only if the file is not newer than <paramref name="expected"/>, as in the original
    /// Doozer.
    /// </summary>
    public WriteRequest(RequestId id, WriteKind kind, string path, ReadOnlyMemory<byte> value, Revision expected)
        : this(id, DoozerTransaction.OfOne(new(kind, path, value), expected, CompareKind.NotNewer))
    {
    }

    /// <summary>Gets the author of the change (<see cref="DoozerEntry.Author"/>), or null if none was given.</summary>
    [Id(4)]
    public string? Author { get; init; }
}

/// <summary>The result of a write.</summary>
/// <param name="Error">
/// <see cref="DoozerErrorCode.None"/> if the conditions held and the write was applied;
/// <see cref="DoozerErrorCode.RevisionMismatch"/> if they did not, and the else branch was applied.
/// </param>
/// <param name="Detail">The error message, if any.</param>
/// <param name="Revision">The revision of the last change; when nothing was changed, the store's revision.</param>
/// <param name="Position">The log position, for <see cref="RequestId.Since"/>.</param>
/// <param name="AtLeader">Whether the receiving node was the leader. As a hint, sending the next write there saves a hop.</param>
/// <param name="Found">
/// The results of the reads as of <paramref name="Revision"/>; null if none were requested, or if a retry came after that
/// revision had left the history.
/// </param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.WriteReply")]
public sealed record WriteReply(
    [property: Id(0)] DoozerErrorCode Error,
    [property: Id(1)] string? Detail,
    [property: Id(2)] Revision Revision,
    [property: Id(3)] long Position,
    [property: Id(4)] bool AtLeader = false,
    [property: Id(5)] DoozerFound[]? Found = null)
{
    /// <summary>Gets the commit time (<see cref="TransactionResult.Time"/>).</summary>
    public DateTimeOffset? Time
    {
        get => StoreTime.FromMs(TimeMs);
        init => TimeMs = StoreTime.ToMs(value);
    }

    [Id(6)]
    internal long TimeMs { get; init; }

    /// <summary>Gets after how many milliseconds a write that a rate or an overload rejected may succeed; otherwise 0.</summary>
    [Id(7)]
    internal int RetryAfterMs { get; init; }

    /// <inheritdoc cref="DoozerException.IsFull"/>
    [Id(8)]
    internal bool IsFull { get; init; }
}

/// <summary>A request to renew or query leases.</summary>
/// <param name="Leases">At most 10,000 leases.</param>
/// <param name="Prolong">Whether to renew each lease for its full TTL.</param>
[GenerateSerializer, Immutable, Alias("doozer.LeaseRequest")]
public sealed record LeaseRequest([property: Id(0)] LeaseId[] Leases, [property: Id(1)] bool Prolong);

/// <summary>The state of leases.</summary>
/// <param name="Status">The status, with the error if the request failed.</param>
/// <param name="RemainingMs">The remaining milliseconds of each lease, or -1 if it has expired.</param>
[GenerateSerializer, Immutable, Alias("doozer.LeaseReply")]
public sealed record LeaseReply([property: Id(0)] ReadStatus Status, [property: Id(1)] int[] RemainingMs);

/// <summary>A read of one path: its value, its metadata, or a page of its names.</summary>
/// <param name="Path">The path.</param>
/// <param name="Read">The consistency level.</param>
/// <param name="After">For lists: only names after this one, in byte order; null from the first.</param>
/// <param name="Limit">For lists: the maximum number of names.</param>
/// <param name="Before">For lists: only names before this one, in descending order; null for ascending order.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.ReadRequest")]
public sealed record PathRequest(
    [property: Id(0)] string Path,
    [property: Id(1)] DoozerRead Read,
    [property: Id(2)] string? After = null,
    [property: Id(3)] int Limit = 0,
    [property: Id(4)] string? Before = null)
{
    /// <summary>
    /// Gets how long a list with <see cref="Before"/> may wait until it has fewer than <see cref="Limit"/> names.
    /// A lock's waiter thus needs no watch. The node may answer sooner, and older nodes do not wait.
    /// </summary>
    [Id(5)]
    internal int WaitMs { get; init; }
}

/// <summary>The common part of all replies to reads.</summary>
/// <param name="Error">The error code, or none.</param>
/// <param name="Detail">The error message, if any.</param>
/// <param name="Revision">The revision of the store that was read.</param>
/// <param name="Position">The log position, for <see cref="RequestId.Since"/>.</param>
/// <param name="Cluster">
/// The cluster's id, in replies that do not concern a file. Revisions and positions are valid only within one cluster.
/// </param>
[GenerateSerializer, Immutable, Alias("doozer.ReadStatus")]
public readonly record struct ReadStatus(
    [property: Id(0)] DoozerErrorCode Error,
    [property: Id(1)] string? Detail,
    [property: Id(2)] Revision Revision,
    [property: Id(3)] long Position,
    [property: Id(4)] string? Cluster = null);

/// <summary>The reply to a read of a file. The entry is null if the file does not exist.</summary>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.GetReply")]
public sealed record GetReply([property: Id(0)] ReadStatus Status, [property: Id(1)] DoozerEntry? Entry);

/// <summary>The metadata of a path.</summary>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.StatReply")]
public sealed record StatReply([property: Id(0)] ReadStatus Status, [property: Id(1)] DoozerStat Stat);

/// <summary>A page of names; <paramref name="More"/> when there are others after the last.</summary>
[GenerateSerializer, Immutable, Alias("doozer.ListReply")]
public sealed record ListReply(
    [property: Id(0)] ReadStatus Status, [property: Id(1)] string[] Names, [property: Id(2)] bool More)
{
    /// <summary>
    /// Gets whether the directory contains the name in <see cref="PathRequest.Before"/>. A lock's waiter thus verifies its own
    /// entry without another read. Older nodes always report false.
    /// </summary>
    [Id(3)]
    internal bool BeforeExists { get; init; }
}

/// <summary>A walk over the files that match a glob.</summary>
/// <param name="Glob">The pattern.</param>
/// <param name="Read">The consistency level.</param>
/// <param name="After">Only files after this one in walking order; null from the first.</param>
/// <param name="Limit">The maximum number of files. The node also limits the total size.</param>
[GenerateSerializer, Immutable, Alias("doozer.WalkRequest")]
public sealed record WalkRequest(
    [property: Id(0)] string Glob,
    [property: Id(1)] DoozerRead Read,
    [property: Id(2)] string? After,
    [property: Id(3)] int Limit);

/// <summary>A page of files; <paramref name="More"/> when there are others after the last.</summary>
[GenerateSerializer, Immutable, Alias("doozer.WalkReply")]
public sealed record WalkReply(
    [property: Id(0)] ReadStatus Status, [property: Id(1)] DoozerEntry[] Entries, [property: Id(2)] bool More);

/// <summary>The responding node and the nodes that it knows, from which a client selects one for its watches.</summary>
[GenerateSerializer, Immutable, Alias("doozer.RouteReply")]
public sealed record RouteReply(
    [property: Id(0)] string Node, [property: Id(1)] string[] Nodes, [property: Id(2)] ReadStatus Status)
{
    /// <summary>Gets whether the store supports <see cref="WriteKind.Add"/>. Without it, a TCP client does not wait in a listing.</summary>
    [Id(3)]
    public bool SupportsAdd { get; init; }

    // The ID 4 is reserved, because it was used for a Boolean.

    /// <summary>Gets the node's limit on the values of one write, or 0 if the node is too old to report it.</summary>
    [Id(5)]
    internal int MaxValueBytes { get; init; }
}

/// <summary>
/// A request for the changes to matching files, starting at a revision. The revision is the cursor and the server keeps no state,
/// so any node can continue the watch.
/// </summary>
/// <param name="Glob">The pattern.</param>
/// <param name="From">The first revision of interest; 0 or less is 1.</param>
/// <param name="MaxWait">The maximum wait for a change. After it, the reply is empty and reports progress.</param>
/// <param name="Limit">The maximum number of events.</param>
[GenerateSerializer, Immutable, Alias("doozer.WatchRequest")]
public sealed record WatchRequest(
    [property: Id(0)] string Glob,
    [property: Id(1)] Revision From,
    [property: Id(2)] TimeSpan MaxWait,
    [property: Id(3)] int Limit)
{
    /// <summary>Gets whether the reply includes purged changes (<see cref="WatchOptions"/>). Older nodes ignore it.</summary>
    [Id(4)]
    internal bool IncludesPurged { get; init; }
}

/// <summary>Changes in order, none missing between <see cref="WatchRequest.From"/> and <paramref name="Next"/>.</summary>
/// <param name="Status">The status, which is <see cref="DoozerErrorCode.TooLate"/> if the history is no longer retained.</param>
/// <param name="Events">The matching changes; empty when none came in time.</param>
/// <param name="Next">The revision to resume from. All earlier changes have been delivered.</param>
[GenerateSerializer, Immutable, Alias("doozer.WatchReply")]
public sealed record WatchReply(
    [property: Id(0)] ReadStatus Status, [property: Id(1)] DoozerEvent[] Events, [property: Id(2)] Revision Next)
{
    /// <summary>
    /// Gets the last revision before <see cref="Next"/> that ends a transaction, or 0 if the node does not report it. Later
    /// events are only a part of their transaction.
    /// </summary>
    [Id(3)]
    public Revision CompleteThrough { get; init; }
}
