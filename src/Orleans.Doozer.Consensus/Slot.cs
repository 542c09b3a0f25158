using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// A position in the log, which holds one batch of commands. The first slot is 1. A slot is not a revision: it may hold any
/// number of changes, including none.
/// </summary>
/// <param name="Value">The position, 0 or more.</param>
[GenerateSerializer, Immutable, Alias("doozer.Slot")]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Slot([property: Id(0)] long Value) : IComparable<Slot>
{
    /// <summary>Before the first slot.</summary>
    public static Slot Zero => default;

    /// <summary>The slot after this one.</summary>
    public Slot Next => new(Value + 1);

    /// <inheritdoc/>
    public int CompareTo(Slot other) => Value.CompareTo(other.Value);

    /// <summary>Advances a slot by <paramref name="count"/>.</summary>
    public static Slot operator +(Slot slot, long count) => new(slot.Value + count);

    /// <summary>Returns the distance between two slots.</summary>
    public static long operator -(Slot left, Slot right) => left.Value - right.Value;

    /// <summary>Determines whether the left slot is earlier.</summary>
    public static bool operator <(Slot left, Slot right) => left.Value < right.Value;

    /// <summary>Determines whether the left slot is later.</summary>
    public static bool operator >(Slot left, Slot right) => left.Value > right.Value;

    /// <summary>Determines whether the left slot is earlier or equal.</summary>
    public static bool operator <=(Slot left, Slot right) => left.Value <= right.Value;

    /// <summary>Determines whether the left slot is later or equal.</summary>
    public static bool operator >=(Slot left, Slot right) => left.Value >= right.Value;

    /// <summary>Returns the earlier of two slots.</summary>
    public static Slot Min(Slot left, Slot right) => left <= right ? left : right;

    /// <summary>Returns the later of two slots.</summary>
    public static Slot Max(Slot left, Slot right) => left >= right ? left : right;

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
