using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Watches;

/// <summary>All changes to a directory's subtree in a range of revisions. A batch never leaves its silo.</summary>
/// <param name="From">The first revision of the range.</param>
/// <param name="Through">The last revision of the range.</param>
/// <param name="Changes">The changes in log order, or null if the directory must read them from the history.</param>
[GenerateSerializer, Immutable, Alias("doozer.ChangeBatch")]
internal sealed record ChangeBatch(
    [property: Id(0)] Revision From, [property: Id(1)] Revision Through, [property: Id(3)] List<DoozerEvent>? Changes)
{
    /// <summary>Gets a batch without changes, which only makes the grain load its subscriptions.</summary>
    public static ChangeBatch Empty { get; } = new(new(1), default, []);

    /// <summary>Gets the directory's files after the changes, or null if they are not known.</summary>
    [field: NonSerialized]
    public Subtree? Files { get; init; }
}
