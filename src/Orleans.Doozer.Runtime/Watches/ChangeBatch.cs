namespace Orleans.Doozer.Runtime.Watches;

/// <summary>The path that a revision changed. Watches read the values from the history.</summary>
[GenerateSerializer, Immutable, Alias("doozer.PathChange")]
internal readonly record struct PathChange([property: Id(0)] Revision Revision, [property: Id(1)] string Path);

/// <summary>All changes to a directory's subtree in a range of revisions.</summary>
/// <param name="From">The directory's cursor: the first revision that it has not acknowledged.</param>
/// <param name="Through">The last revision of the range.</param>
/// <param name="Changes">The changes in log order, or null if the directory must read them from the history.</param>
[GenerateSerializer, Immutable, Alias("doozer.ChangeBatch")]
internal sealed record ChangeBatch(
    [property: Id(0)] Revision From, [property: Id(1)] Revision Through, [property: Id(2)] List<PathChange>? Changes)
{
    /// <summary>Gets a batch without changes, which only activates the grain.</summary>
    public static ChangeBatch Empty { get; } = new(new(1), default, []);
}
