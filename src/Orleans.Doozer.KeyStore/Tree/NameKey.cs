using System.Buffers.Binary;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A key of a <see cref="NameMap"/>: a string, with the name's first 16 characters packed into two numbers. Names are ASCII
/// (<see cref="DoozerPath"/>), so the numbers sort like the names and decide most comparisons. That avoids loading the string,
/// which may be anywhere in memory, whereas the numbers are in the node.
/// </summary>
/// <param name="path">A text that ends with the name.</param>
/// <param name="nameStart">Where the name begins in it.</param>
internal readonly struct NameKey(string path, int nameStart)
{
    private readonly NamePrefix _head = new(path.AsSpan(nameStart));

    /// <summary>The text that ends with the name.</summary>
    public string Path => path;

    /// <summary>Returns a negative number, 0 or a positive number if a name is before, equal to or after this key.</summary>
    /// <param name="name">The name to compare.</param>
    /// <param name="head">The name's packed prefix, computed once for many comparisons.</param>
    /// <param name="nameStart">The offset of this key's name in its string.</param>
    public int CompareTo(ReadOnlySpan<char> name, in NamePrefix head, int nameStart)
    {
        var order = head.CompareTo(_head);
        return order != 0 || head.IsWhole ? order : name.SequenceCompareTo(path.AsSpan(nameStart));
    }
}

/// <summary>The first 16 characters of a name, packed big endian into two numbers.</summary>
internal readonly struct NamePrefix
{
    private const int Length = 16;
    private const char Last = '\u00FF';

    private readonly ulong _first;
    private readonly ulong _second;

    public NamePrefix(ReadOnlySpan<char> name)
    {
        Span<byte> bytes = stackalloc byte[Length];
        bytes.Clear();
        var isPlain = name.Length < Length;
        for (var i = 0; i < Length && i < name.Length; i++)
        {
            // Only a name in a query can contain other characters, and the full strings then decide the order.
            bytes[i] = (byte)Math.Min(name[i], Last);
            isPlain &= name[i] is > '\0' and < Last;
        }

        _first = BinaryPrimitives.ReadUInt64BigEndian(bytes);
        _second = BinaryPrimitives.ReadUInt64BigEndian(bytes[sizeof(ulong)..]);
        IsWhole = isPlain;
    }

    /// <summary>Gets whether the prefix identifies the name uniquely.</summary>
    public bool IsWhole { get; }

    public int CompareTo(in NamePrefix other) =>
        _first != other._first ? _first.CompareTo(other._first) : _second.CompareTo(other._second);
}
