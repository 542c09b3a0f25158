using Newtonsoft.Json;

namespace Orleans.Doozer;

/// <summary>Specifies the kind of a condition on a file.</summary>
public enum CompareKind
{
    /// <summary>
    /// The file's revision is not newer than the given one, as in the original Doozer. This also holds for a deleted file, so a
    /// write can recreate it.
    /// </summary>
    NotNewer = 0,

    /// <summary>The file's revision equals the given one. With <see cref="Revision.Missing"/>, the path does not exist.</summary>
    At = 1,

    /// <summary>The file exists.</summary>
    Exists = 2,

    /// <summary>The file exists and has exactly the given value.</summary>
    Value = 3,

    /// <summary>The file exists and is bound to the given lease.</summary>
    Lease = 4,
}

/// <summary>Represents a transaction's condition on one file.</summary>
/// <param name="Path">The file's path.</param>
/// <param name="Kind">The kind of condition, which determines the parameter that applies.</param>
/// <param name="Revision">For <see cref="CompareKind.At"/> and <see cref="CompareKind.NotNewer"/>.</param>
/// <param name="Value">For <see cref="CompareKind.Value"/>.</param>
/// <param name="Lease">For <see cref="CompareKind.Lease"/>.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.Compare")]
public sealed record DoozerCompare(
    [property: Id(0)] string Path,
    [property: Id(1)] CompareKind Kind,
    [property: Id(2)] Revision Revision = default,
    [property: Id(3), JsonConverter(typeof(BytesConverter))] ReadOnlyMemory<byte> Value = default,
    [property: Id(4)] LeaseId Lease = default);
