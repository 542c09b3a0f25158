namespace Orleans.Doozer.Grains;

/// <summary>Removes globs from a watch stream, then adds others. The first change opens the stream.</summary>
/// <param name="Stream">The stream's id. The client chooses it, and chooses a new one whenever a reply is lost.</param>
/// <param name="Number">The sequence number of this change, starting at 1.</param>
/// <param name="Added">
/// At most <see cref="MaxGlobs"/> globs. One that is already watched is replayed from the given revision.
/// </param>
/// <param name="Removed">Patterns, at most <see cref="MaxGlobs"/>.</param>
[GenerateSerializer, Immutable, Alias("doozer.WatchStreamChange")]
public sealed record WatchStreamChange(
    [property: Id(0)] Guid Stream,
    [property: Id(1)] long Number,
    [property: Id(2)] WatchedGlob[] Added,
    [property: Id(3)] string[] Removed)
{
    /// <summary>The maximum number of globs that one change adds, and that it removes.</summary>
    public const int MaxGlobs = 1000;
}

/// <summary>A glob of a watch stream, and the first revision of interest.</summary>
[GenerateSerializer, Immutable, Alias("doozer.WatchedGlob")]
public sealed record WatchedGlob([property: Id(0)] string Glob, [property: Id(1)] Revision From);

/// <summary>
/// The result of a change, with the globs that were rejected. If the status is an error, nothing was changed; it is
/// <see cref="DoozerErrorCode.Unavailable"/> if this node does not have the stream.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.WatchStreamChanged")]
public sealed record WatchStreamChanged([property: Id(0)] ReadStatus Status, [property: Id(1)] RefusedGlob[] Refused);

/// <summary>A rejected glob and the reason.</summary>
[GenerateSerializer, Immutable, Alias("doozer.RefusedGlob")]
public sealed record RefusedGlob(
    [property: Id(0)] string Glob, [property: Id(1)] DoozerErrorCode Error, [property: Id(2)] string Detail);

/// <summary>
/// A request for a stream's next changes. Only one may be pending. A stream expires after 15 s without a request.
/// </summary>
/// <param name="Stream">The stream.</param>
/// <param name="MaxWait">The maximum wait for a change. After it, the reply is empty and reports progress.</param>
/// <param name="Limit">The approximate maximum number of events.</param>
[GenerateSerializer, Immutable, Alias("doozer.WatchStreamRequest")]
public sealed record WatchStreamRequest(
    [property: Id(0)] Guid Stream, [property: Id(1)] TimeSpan MaxWait, [property: Id(2)] int Limit)
{
    /// <summary>
    /// Gets the <see cref="IPageObserver"/> to which the node may push pages ahead of its reply, if any. A node that the request
    /// is forwarded to only replies.
    /// </summary>
    [Id(3)]
    internal GrainId Observer { get; init; }

    /// <summary>Gets the number by which the observer tells this request's pages from late pages of earlier ones.</summary>
    [Id(4)]
    internal long Id { get; init; }
}

/// <summary>
/// A stream's changes in revision order. After the stream is changed, they may restart at an earlier revision, so some are
/// delivered twice.
/// </summary>
/// <param name="Status">
/// The status. It is <see cref="DoozerErrorCode.TooLate"/> if undelivered history is no longer retained, which closes the stream.
/// </param>
/// <param name="Events">The matching changes; empty when none came in time.</param>
/// <param name="Next">
/// All earlier revisions have been delivered for the globs of all changes up to <paramref name="Changes"/>.
/// </param>
/// <param name="Changes">The number of the last stream change that was applied.</param>
[GenerateSerializer, Immutable, Alias("doozer.WatchStreamReply")]
public sealed record WatchStreamReply(
    [property: Id(0)] ReadStatus Status,
    [property: Id(1)] DoozerEvent[] Events,
    [property: Id(2)] Revision Next,
    [property: Id(3)] long Changes)
{
    /// <inheritdoc cref="WatchReply.CompleteThrough"/>
    [Id(4)]
    public Revision CompleteThrough { get; init; }

    /// <summary>Gets how many pages of the same request were pushed before this one.</summary>
    [Id(5)]
    internal int Pushed { get; init; }
}
