using Orleans.Concurrency;

namespace Orleans.Doozer.Grains;

/// <summary>
/// A directory of a store, served from one node's replica. Replies carry rejections as values. An exception means that the call
/// failed, for example because its silo has stopped.
/// </summary>
/// <remarks>
/// The key is a path in the default store, such as <c>/shop</c>. The caller's silo or gateway serves each call, so the reference
/// keeps working after a silo fails. The key <c>store/node/path</c>, from
/// <see cref="DirectoryGrainExtensions.GetDirectoryAsync"/>, reaches any store, but only on that node.
/// </remarks>
[Alias("doozer.IDirectoryGrain")]
public interface IDirectoryGrain : IGrainWithStringKey
{
    /// <summary>Reads a file.</summary>
    /// <param name="name">The file's path relative to the directory.</param>
    /// <param name="read">The consistency level. The default is linearizable.</param>
    [Alias("Get"), ReadOnly, ResponseTimeout("00:00:20")]
    Task<GetReply> Get(string name, DoozerRead read = default);

    /// <summary>Reads a page of the names in the directory.</summary>
    /// <param name="read">The consistency level. The default is linearizable.</param>
    /// <param name="after">The last name of the previous page, or null for the first page.</param>
    [Alias("List"), ReadOnly, ResponseTimeout("00:00:20")]
    Task<ListReply> List(DoozerRead read = default, string? after = null);

    /// <summary>Reads a page of all files in and below the directory.</summary>
    /// <param name="read">The consistency level. The default is linearizable.</param>
    /// <param name="after">The last path of the previous page, or null for the first page.</param>
    [Alias("Walk"), ReadOnly, ResponseTimeout("00:00:20")]
    Task<WalkReply> Walk(DoozerRead read = default, string? after = null);

    /// <summary>
    /// Subscribes an observer to the changes in and below the directory. The subscription outlives the grain's activation, but
    /// not its silo. <see cref="DirectorySubscriber"/> subscribes again when necessary.
    /// </summary>
    [Alias("Subscribe"), ResponseTimeout("00:00:05")]
    Task<ReadStatus> Subscribe(SubscribeRequest request, IDirectoryObserver observer);

    /// <summary>Closes a subscription, if it exists. A batch that is in flight may still arrive.</summary>
    [Alias("Unsubscribe"), ResponseTimeout("00:00:05")]
    Task Unsubscribe(Guid id);
}

/// <summary>Receives the changes of a directory. A grain or a client object can implement it.</summary>
[Alias("doozer.IDirectoryObserver")]
public interface IDirectoryObserver : IGrainObserver
{
    /// <summary>
    /// Handles a batch. Returning acknowledges it, and only then is the next one sent. After an exception or 10 s, the same batch
    /// is sent again. Three failures in a row close the subscription.
    /// </summary>
    [Alias("OnChanges"), ResponseTimeout("00:00:10")]
    Task OnChanges(DirectoryChanges changes);
}

/// <summary>Describes a subscription to a directory.</summary>
/// <param name="Id">
/// A unique id that the caller chooses. A subscription with the same id on that node is replaced, unless this one is rejected.
/// </param>
/// <param name="From">The first revision of interest; 0 or less is 1.</param>
[GenerateSerializer, Immutable, Alias("doozer.SubscribeRequest")]
public sealed record SubscribeRequest([property: Id(0)] Guid Id, [property: Id(1)] Revision From)
{
    internal const string DefaultPattern = "**";
    internal static readonly TimeSpan DefaultHeartbeat = TimeSpan.FromSeconds(2);

    /// <summary>Gets the glob, relative to the directory. The default, <c>**</c>, matches the whole subtree.</summary>
    [Id(2)]
    public string Pattern { get; init; } = DefaultPattern;

    /// <summary>
    /// Gets the time without a change after which an empty batch reports progress. The default is 2 s, and values are clamped to
    /// the range from 0.1 s to 1 min.
    /// </summary>
    [Id(3)]
    public TimeSpan Heartbeat { get; init; } = DefaultHeartbeat;

    /// <summary>
    /// Gets whether the subscription starts with the matching files (<see cref="DirectoryChanges.Files"/>), followed by every
    /// later change. The files include all changes before <see cref="From"/>, which need not be in the history.
    /// </summary>
    [Id(4)]
    public bool IncludeFiles { get; init; }

    /// <summary>
    /// Gets whether heartbeats may start a trace. An unsampled parent would hide the spans of an application's observer, so only
    /// <see cref="DirectorySubscriber"/> clears this. An older client's request lacks it, and keeps its untraced heartbeats.
    /// </summary>
    [Id(5)]
    internal bool TracesHeartbeats { get; init; } = true;

    internal static TimeSpan Clamp(TimeSpan heartbeat) =>
        new(Math.Clamp(heartbeat.Ticks, TimeSpan.TicksPerSecond / 10, TimeSpan.TicksPerMinute));
}

/// <summary>A batch of changes in revision order, with none missing since the previous batch.</summary>
/// <param name="Subscription">The subscription's id.</param>
/// <param name="Status">
/// The status. An error closes the subscription: <see cref="DoozerErrorCode.TooLate"/> if undelivered changes were compacted, or
/// <see cref="DoozerErrorCode.Unavailable"/> if another node must continue.
/// </param>
/// <param name="Events">The changes; empty in a heartbeat.</param>
/// <param name="Next">The revision to subscribe from after this batch, unless the status is an error.</param>
[GenerateSerializer, Immutable, Alias("doozer.DirectoryChanges")]
public sealed record DirectoryChanges(
    [property: Id(0)] Guid Subscription,
    [property: Id(1)] ReadStatus Status,
    [property: Id(2)] DoozerEvent[] Events,
    [property: Id(3)] Revision Next)
{
    /// <summary>
    /// Gets a page of the files at the revision before <see cref="Next"/>, in the order of a walk, or null in a batch of changes.
    /// A subscription with <see cref="SubscribeRequest.IncludeFiles"/> starts with at least one page, which may be empty.
    /// </summary>
    [Id(4)]
    public DoozerEntry[]? Files { get; init; }

    /// <summary>Gets whether another page of files follows. <see cref="Next"/> is a cursor only after the last page.</summary>
    [Id(5)]
    public bool MoreFiles { get; init; }
}
