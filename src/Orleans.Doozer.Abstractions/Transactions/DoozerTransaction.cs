using Newtonsoft.Json;

namespace Orleans.Doozer;

/// <summary>
/// Represents an atomic set of changes: <paramref name="Then"/> if all conditions of <paramref name="If"/> hold, otherwise
/// <paramref name="Else"/>. A single write is a transaction with one change. Watchers receive each change separately and in
/// order; readers see all or none.
/// </summary>
/// <param name="If">The conditions, evaluated before the first change.</param>
/// <param name="Then">The changes to apply in order if the conditions hold. Each sees the earlier ones.</param>
/// <param name="Else">The changes to apply otherwise.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.Transaction")]
public sealed record DoozerTransaction(
    [property: Id(0)] DoozerCompare[] If, [property: Id(1)] DoozerWrite[] Then, [property: Id(2)] DoozerWrite[] Else)
{
    /// <summary>The maximum total number of conditions, changes and reads in a transaction: 128.</summary>
    public const int MaxParts = 128;

    /// <summary>Gets whether it may change control files (<c>/ctl</c>), other than leases, which belong to clients.</summary>
    internal bool TouchesControl => Array.Exists(Then, IsControlWrite) || Array.Exists(Else, IsControlWrite);

    /// <summary>Gets its approximate size in a call, in bytes.</summary>
    internal int SizeBytes => Then.Sum(SizeOf) + Else.Sum(SizeOf) + If.Sum(compare => compare.Path.Length + compare.Value.Length);

    /// <summary>Creates a transaction for a single compare-and-set write.</summary>
    /// <param name="write">The change.</param>
    /// <param name="expected">
    /// The revision that the file must have, or <see cref="Revision.Clobber"/> for an unconditional write.
    /// </param>
    /// <param name="kind"><see cref="CompareKind.At"/>, or <see cref="CompareKind.NotNewer"/> as in the original Doozer.</param>
    public static DoozerTransaction OfOne(DoozerWrite write, Revision expected, CompareKind kind) =>
        new(expected == Revision.Clobber || write.Kind == WriteKind.Nop ? [] : [new(write.Path, kind, expected)], [write], []);

    private static bool IsControlWrite(DoozerWrite write) =>
        ControlPaths.Contains(write.Path) && !LeaseId.TryParsePath(write.Path, out _);

    private static int SizeOf(DoozerWrite write) => write.Path.Length + write.Value.Length;
}

/// <summary>Contains the state of a path immediately after a transaction.</summary>
/// <param name="Path">The path.</param>
/// <param name="Stat">The path's metadata.</param>
/// <param name="Value">The value of a file; empty for a directory.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.Found")]
public sealed record DoozerFound(
    [property: Id(0)] string Path,
    [property: Id(1)] DoozerStat Stat,
    [property: Id(2), JsonConverter(typeof(BytesConverter))] ReadOnlyMemory<byte> Value);

/// <summary>Contains the result of a transaction.</summary>
/// <param name="Succeeded">Whether its conditions held.</param>
/// <param name="Revision">The revision of its last change, or the store's revision if it changed nothing.</param>
/// <param name="Found">The results of its reads, in request order.</param>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Immutable, Alias("doozer.TransactionResult")]
public sealed record TransactionResult(
    [property: Id(0)] bool Succeeded, [property: Id(1)] Revision Revision, IReadOnlyList<DoozerFound> Found)
{
    [Id(2)]
    private readonly IReadOnlyList<DoozerFound> _found = SerializableList.From(Found);

    /// <summary>Gets the results of the transaction's reads, in request order.</summary>
    public IReadOnlyList<DoozerFound> Found
    {
        get => _found;
        init => _found = SerializableList.From(value);
    }

    /// <summary>
    /// Gets the commit time by the store's clock (<see cref="IDoozer.GetTimeAsync"/>), or null while some nodes run a version
    /// that does not record times.
    /// </summary>
    [Id(3)]
    public DateTimeOffset? Time { get; init; }

    /// <summary>Compares the outcome, revision and reads.</summary>
    public bool Equals(TransactionResult? other) =>
        other is not null && Succeeded == other.Succeeded && Revision == other.Revision
        && EqualityComparer<IReadOnlyList<DoozerFound>>.Default.Equals(Found, other.Found);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Succeeded, Revision, Found);
}
