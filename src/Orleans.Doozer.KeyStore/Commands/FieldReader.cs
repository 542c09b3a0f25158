using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using static Google.Protobuf.WireFormat;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Reads the fields of a protobuf message in the order of their numbers, without copying them as the generated parser does. It
/// accepts only the canonical encoding that the generated writer produces. An absent field has its default value.
/// </summary>
/// <remarks>Every method throws an <see cref="InvalidDataException"/> for other bytes. Field numbers must be below 16.</remarks>
internal struct FieldReader(ReadOnlyMemory<byte> message)
{
    public const string Unreadable = "contains data that this version cannot read";

    private const int MaxVarintBytes = 10;
    private ReadOnlyMemory<byte> _rest = message;

    [MethodImpl(Compilation.HotInReplay)]
    public long ReadInt64(int field) => TakeTag(field, WireType.Varint) ? NonZero(TakeVarint()) : 0;

    public long ReadSInt64(int field)
    {
        var zigZag = ReadInt64(field);
        return (zigZag >>> 1) ^ -(zigZag & 1);
    }

    [MethodImpl(Compilation.HotInReplay)]
    public long ReadFixed64(int field) =>
        TakeTag(field, WireType.Fixed64) ? NonZero(BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)).Span)) : 0;

    [MethodImpl(Compilation.HotInReplay)]
    public ReadOnlyMemory<byte> ReadBytes(int field) =>
        TakeTag(field, WireType.LengthDelimited) ? Take(NonZero(TakeVarint())) : default;

    /// <summary>Reads a string, or returns null if it is absent.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    public string? ReadString(int field)
    {
        var text = ReadBytes(field).Span;
        Require(Utf8.IsValid(text), "a string is not UTF-8");
        return text.IsEmpty ? null : Encoding.UTF8.GetString(text);
    }

    /// <summary>Reads a nested message, or returns null if it is absent.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    public FieldReader? ReadMessage(int field) => TakeTag(field, WireType.LengthDelimited) ? new(Take(TakeVarint())) : null;

    /// <summary>Skips a repeated message, and returns the number of its elements.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    public int SkipMessages(int field)
    {
        var count = 0;
        while (ReadMessage(field) is not null)
        {
            count++;
        }

        return count;
    }

    /// <summary>Reads a repeated message. <paramref name="read"/> receives each element and <paramref name="context"/>.</summary>
    public T[] ReadMessages<TContext, T>(int field, TContext context, Func<FieldReader, TContext, T> read)
    {
        var elements = this;
        var count = SkipMessages(field);
        var items = count == 0 ? [] : new T[count];
        for (var i = 0; i < count; i++)
        {
            items[i] = read(elements.ReadMessage(field)!.Value, context);
        }

        return items;
    }

    /// <summary>Rejects a remaining field, which had a meaning in the newer version that wrote it.</summary>
    public void RequireEnd()
    {
        if (!_rest.IsEmpty)
        {
            throw new InvalidDataException($"{Unreadable}: field {GetTagFieldNumber((uint)TakeVarint())}");
        }
    }

    private static long NonZero(long value)
    {
        Require(value != 0, "a default value is not omitted");
        return value;
    }

    private static void Require(bool condition, string problem)
    {
        if (!condition)
        {
            throw new InvalidDataException($"cannot be decoded: {problem}");
        }
    }

    private bool TakeTag(int field, WireType type)
    {
        if (_rest.IsEmpty || _rest.Span[0] != MakeTag(field, type))
        {
            return false;
        }

        _rest = _rest[1..];
        return true;
    }

    [MethodImpl(Compilation.HotInReplay)]
    private long TakeVarint()
    {
        var rest = _rest.Span;
        var last = 0;
        while (last < rest.Length && rest[last] > 0x7F)
        {
            last++;
        }

        var bytes = Take(last + 1).Span;
        Require(bytes is [_] or [.., not 0], "a number is padded");
        Require(bytes.Length < MaxVarintBytes || bytes[MaxVarintBytes - 1] == 1, "a number has more than 64 bits");
        long value = 0;
        for (var i = 0; i < bytes.Length; i++)
        {
            value |= (bytes[i] & 0x7FL) << (7 * i);
        }

        return value;
    }

    [MethodImpl(Compilation.HotInReplay)]
    private ReadOnlyMemory<byte> Take(long length)
    {
        Require(length >= 0 && length <= _rest.Length, "a field is truncated");
        var taken = _rest[..(int)length];
        _rest = _rest[(int)length..];
        return taken;
    }
}
