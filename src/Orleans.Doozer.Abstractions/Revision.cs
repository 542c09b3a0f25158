using System.Runtime.Serialization;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>
/// Numbers the changes to a store. The first change is revision 1, and each successful change gets the next number. A file's
/// revision is that of the change that last wrote it. <see cref="Missing"/>, <see cref="Clobber"/> and <see cref="Directory"/>
/// are special values, as in the original Doozer (store/store.go).
/// </summary>
/// <param name="Value">The number; 0 or more for a revision, negative for the special values.</param>
[GenerateSerializer, Immutable, Alias("doozer.Revision")]
public readonly record struct Revision([property: Id(0)] long Value) : IComparable<Revision>
{
    /// <summary>
    /// Gets the revision of a file that does not exist. As an expected revision, it requires that the file does not exist.
    /// </summary>
    public static Revision Missing => new(0);

    /// <summary>Gets the expected revision that makes a write unconditional.</summary>
    public static Revision Clobber => new(-1);

    /// <summary>Gets the revision that every directory reports, regardless of changes under it.</summary>
    public static Revision Directory => new(-2);

    /// <summary>Gets the revision after this one.</summary>
    [JsonIgnore, IgnoreDataMember]
    public Revision Next => new(Value + 1);

    /// <summary>Returns the later of two revisions.</summary>
    public static Revision Max(Revision left, Revision right) => left > right ? left : right;

    /// <summary>Gets whether this is the revision of an existing file.</summary>
    [JsonIgnore, IgnoreDataMember]
    public bool IsFile => Value > 0;

    /// <inheritdoc/>
    public int CompareTo(Revision other) => Value.CompareTo(other.Value);

    /// <summary>Determines whether <paramref name="left"/> is older than <paramref name="right"/>.</summary>
    public static bool operator <(Revision left, Revision right) => left.Value < right.Value;

    /// <summary>Determines whether <paramref name="left"/> is newer than <paramref name="right"/>.</summary>
    public static bool operator >(Revision left, Revision right) => left.Value > right.Value;

    /// <summary>Determines whether <paramref name="left"/> is not newer than <paramref name="right"/>.</summary>
    public static bool operator <=(Revision left, Revision right) => left.Value <= right.Value;

    /// <summary>Determines whether <paramref name="left"/> is not older than <paramref name="right"/>.</summary>
    public static bool operator >=(Revision left, Revision right) => left.Value >= right.Value;

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
