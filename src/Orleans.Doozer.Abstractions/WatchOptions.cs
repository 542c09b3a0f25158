namespace Orleans.Doozer;

/// <summary>Specifies a watch that reports more than changes.</summary>
/// <param name="Glob">The pattern, such as <c>/orders/**</c>.</param>
public sealed record WatchOptions(string Glob)
{
    /// <summary>Gets the first revision of interest, or null for now.</summary>
    public Revision? From { get; init; }

    /// <summary>
    /// Gets the number of the store's revisions between two <see cref="DoozerEventKind.Progress"/> events, or 0 for none. A
    /// cursor that also follows these events stays in the history while no file matches.
    /// </summary>
    /// <remarks>
    /// A quiet watch receives the event a few seconds late. Choose an interval well below the history's length, which is 100,000
    /// revisions by default. If the watches save their cursors in the store, also keep it above their number, because each save
    /// is a revision.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public int ProgressInterval
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            field = value;
        }
    }

    /// <summary>
    /// Gets whether the watch delivers a change that was purged before its delivery as <see cref="DoozerEventKind.Purged"/>,
    /// instead of failing with <see cref="DoozerTooLateException"/>.
    /// </summary>
    /// <remarks>
    /// The change that wrote a file's current value is delivered as usual, but without <see cref="DoozerEvent.Previous"/>. The
    /// watch still fails if all nodes are too old for this option.
    /// </remarks>
    public bool IncludesPurged { get; init; }
}
