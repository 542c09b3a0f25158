namespace Orleans.Doozer;

/// <summary>Specifies the consistency level of a read.</summary>
public enum ReadConsistency
{
    /// <summary>Sees every write that any node acknowledged before the read began. Costs one round trip to a majority.</summary>
    Linearizable = 0,

    /// <summary>Sees the given revision or a later one, and waits while the node is behind.</summary>
    AtLeast = 1,

    /// <summary>Returns the node's local state immediately, which may be stale. The reply includes its revision.</summary>
    Local = 2,

    /// <summary>
    /// Sees the store exactly as it was at the given revision, which must still be in the history. A read within one versioned
    /// directory may use an older revision, but then omits the ephemeral files that have changed since.
    /// </summary>
    At = 3,
}

/// <summary>Specifies the consistency level of a read and the revision that it refers to.</summary>
/// <param name="Consistency">The consistency level.</param>
/// <param name="Revision">The revision for <see cref="ReadConsistency.AtLeast"/> and <see cref="ReadConsistency.At"/>.</param>
[GenerateSerializer, Immutable, Alias("doozer.Read")]
public readonly record struct DoozerRead([property: Id(0)] ReadConsistency Consistency, [property: Id(1)] Revision Revision)
{
    /// <summary>Gets a linearizable read, which is never stale. This is the default.</summary>
    public static DoozerRead Linearizable => default;

    /// <summary>Gets a read of the node's local state, which is immediate and may be stale.</summary>
    public static DoozerRead Local => new(ReadConsistency.Local, default);

    /// <summary>
    /// Creates a read of <paramref name="revision"/> or later, to read your own writes without a round trip to a majority.
    /// </summary>
    public static DoozerRead AtLeast(Revision revision) => new(ReadConsistency.AtLeast, revision);

    /// <summary>Creates a read of the store as it was at <paramref name="revision"/>.</summary>
    public static DoozerRead At(Revision revision) => new(ReadConsistency.At, revision);
}
