namespace Orleans.Doozer;

/// <summary>How Orleans' serializer delimits a value. The numbers are the upper three bits of a field's tag.</summary>
internal enum WireKind
{
    VarInt = 0,
    Object = 1,
    Bytes = 2,
    Fixed32 = 3,
    Fixed64 = 4,
    Reference = 6,
}

/// <summary>One field of a value that Orleans has serialized.</summary>
/// <param name="kind">How its value is delimited.</param>
/// <param name="group">The number of its group. Each base class, and a record's primary constructor, has its own IDs.</param>
/// <param name="id">Its <c>[Id]</c>.</param>
/// <param name="type">Its type's name or alias, which is stored only if it differs from the declared type.</param>
internal sealed class WireField(WireKind kind, int group, uint id, string? type)
{
    public WireKind Kind => kind;

    public int Group => group;

    public uint Id => id;

    public string? Type => type;

    /// <summary>Gets or sets the bits of a number, or the number of an object's current group.</summary>
    public ulong Number { get; set; }

    public ReadOnlyMemory<byte> Bytes { get; set; }

    /// <summary>Gets the fields of an object, or null for another kind.</summary>
    public List<WireField>? Fields { get; } = kind == WireKind.Object ? [] : null;

    /// <summary>Gets or sets the earlier field for which a reference stands, or null for a null reference.</summary>
    public WireField? Target { get; set; }

    /// <summary>Gets the field that has the value, or null if the value is null.</summary>
    public WireField? Resolved => kind == WireKind.Reference ? Target : this;
}
