namespace Orleans.Doozer;

/// <summary>
/// How far one <see cref="WriteClass"/> may fill a store or a quota. <see cref="Of"/> is the only table of those limits, and
/// docs/reference/resources.md shows it.
/// </summary>
/// <remarks>
/// The invariant: an accepted batch has room to finish. Publishers stop on the projected use, which counts each byte of the
/// backlog <see cref="StreamGrowth"/> times. Handlers are judged by the actual use, so they get the room that the projection has
/// reserved. Marks get more than handlers' events, because the subscriber at the end of a chain frees the room of all before it.
/// A delayed batch reserves that room while it waits, so its move to the queue needs none.
/// </remarks>
/// <param name="Percent">The use of a limit from which the write is refused.</param>
internal sealed record Ceiling(int Percent)
{
    /// <summary>
    /// The size of a batch together with its marks and all that is published from it, in multiples of the batch.
    /// </summary>
    public const int StreamGrowth = 4;

    /// <summary>How often a delayed batch counts for its own ceiling, which gives them half of the backlog's room.</summary>
    public const int DelayedWeight = 2 * StreamGrowth;

    /// <summary>Access tokens may fill this percentage of the size limit, so that operators can still write.</summary>
    public const int TokenPercent = 80;

    private const int WarningMarginPercent = 10;

    private static readonly Ceiling Publication = new(90) { IsForStreams = true, IsProjected = true };
    private static readonly Ceiling HandlerPublication = new(90) { IsForStreams = true };

    // Delayed events can wait for months. Without a limit of their own, they could stop all publishers for that long.
    private static readonly Ceiling DelayedPublication = Publication with { IsForDelays = true };
    private static readonly Ceiling DelayedHandlerPublication = HandlerPublication with { IsForDelays = true };

    // A tombstone can be larger than the state that it replaces, and stays for an hour. If it were admitted up to the limit,
    // clearing small states would never make room. After a rejection, the provider deletes the file.
    private static readonly Ceiling Tombstone = new(90);
    private static readonly Ceiling Mark = new(95) { IsForStreams = true };
    private static readonly Ceiling Data = new(100);
    private static readonly Ceiling Acquisition =
        new(100) { Reserves = 1, QuotaReserveOf = static quota => Math.Min(quota, 64 << 10) };
    private static readonly Ceiling Completion = new(100) { Reserves = 2, QuotaReserveOf = static _ => 256 << 10 };

    /// <summary>Gets the projected use at which the warning starts. The projection is never below the use.</summary>
    public static int WarningPercent { get; } =
        Enum.GetValues<WriteClass>().Min(static writeClass => Of(writeClass)?.Percent ?? int.MaxValue) - WarningMarginPercent;

    /// <summary>
    /// Gets whether the percentage also applies to the tokens' share and to a quota, and only to a write that enlarges the files
    /// of streams. A backlog must leave room for the state of every writer, and a retry is the way out of a full store.
    /// </summary>
    public bool IsForStreams { get; private init; }

    /// <summary>Gets whether the projected use counts, instead of the actual one.</summary>
    public bool IsProjected { get; private init; }

    /// <summary>Gets whether the percentage also applies to <see cref="ProjectDelayed"/>.</summary>
    public bool IsForDelays { get; private init; }

    /// <summary>Gets how many of a store's reserves for coordination the write may use beyond the limit.</summary>
    public int Reserves { get; private init; }

    /// <summary>Gets by how much the write may exceed a quota. A quota of zero still forbids new locks.</summary>
    public Func<long, long> QuotaReserveOf { get; private init; } = static _ => 0;

    /// <summary>Gets whether the write is refused before the limit itself is reached.</summary>
    public bool IsBelowLimit => Percent < 100;

    /// <summary>Returns the ceiling of a class, or null if no limit of size applies to it.</summary>
    public static Ceiling? Of(WriteClass writeClass) => writeClass switch
    {
        WriteClass.DelayedPublication => DelayedPublication,
        WriteClass.Publication => Publication,
        WriteClass.DelayedHandlerPublication => DelayedHandlerPublication,
        WriteClass.HandlerPublication => HandlerPublication,
        WriteClass.Tombstone => Tombstone,
        WriteClass.Mark => Mark,
        WriteClass.Data => Data,
        WriteClass.Acquisition => Acquisition,
        WriteClass.Completion => Completion,
        _ => null,
    };

    /// <summary>Returns the highest use by which any write is judged, which decides the warning.</summary>
    public static long Project(long usedBytes, StreamUse streams) =>
        Math.Max(ProjectBacklog(usedBytes, streams), ProjectDelayed(usedBytes, streams));

    /// <summary>Determines whether a use, which includes the files of streams, has reached this percentage of a limit.</summary>
    public bool IsReached(long usedBytes, StreamUse streams, double limitBytes)
    {
        var bytes = IsProjected ? ProjectBacklog(usedBytes, streams) : usedBytes;
        return 100.0 * bytes >= Percent * limitBytes || IsReachedByDelays(usedBytes, streams, limitBytes);
    }

    /// <summary>Determines whether this ceiling refuses a write because delayed batches have taken their room.</summary>
    public bool IsReachedByDelays(long usedBytes, StreamUse streams, double limitBytes) =>
        IsForDelays && streams.DelayedBytes > 0 && 100.0 * ProjectDelayed(usedBytes, streams) >= Percent * limitBytes;

    private static long ProjectBacklog(long usedBytes, StreamUse streams) => usedBytes + ((StreamGrowth - 1) * streams.Bytes);

    // The other files of streams do not count, so that a passing backlog does not shrink the room of delayed batches.
    private static long ProjectDelayed(long usedBytes, StreamUse streams) =>
        usedBytes - streams.Bytes + (DelayedWeight * streams.DelayedBytes);
}
