using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// Parses the wire format of Orleans' serializer, which delimits every field and therefore needs no types. It makes one pass
/// without recursion, and allocates nothing on the word of a length.
/// </summary>
internal sealed class WireReader
{
    private const int MaxFields = 200_000;
    private const int MaxTypeNameBytes = 2000;
    private const byte EndOfObject = 0xE0;
    private const byte EndOfGroup = 0xE8;
    private const int ExtendedId = 7;

    // The indexes are the IDs of Orleans' well-known types.
    private static readonly string[] WellKnownTypes =
    [
        "void", "int", "string", "bool", "short", "long", "sbyte", "uint", "ushort", "ulong", "byte", "float", "double",
        "decimal", "char", "Guid", "DateTime", "TimeSpan", "DateTimeOffset", "object", "ISerializable", "Exception", "byte[]",
        "object[]", "char[]", "int[]", "string[]", "Type", "DateOnly", "TimeOnly", "DayOfWeek", "Uri", "Version", "IPAddress",
        "IPEndPoint", "ExceptionResponse", "CompletedResponse", "Int128", "UInt128", "Half",
    ];

    private readonly ReadOnlyMemory<byte> _input;
    private readonly List<WireField> _fields = [];
    private readonly List<string> _types = [];
    private int _position;

    private WireReader(ReadOnlyMemory<byte> input) => _input = input;

    /// <summary>Returns the outermost field. If there is a problem, it has only what precedes that, and may be null.</summary>
    public static WireField? Read(ReadOnlyMemory<byte> input, out string? problem)
    {
        var reader = new WireReader(input);
        problem = null;
        try
        {
            reader.ReadAll();
        }
        catch (FormatException exception)
        {
            problem = exception.Message;
        }

        return reader._fields.FirstOrDefault();
    }

    /// <summary>Returns the length of a serialized list, which is its first field, or 0 if it has none.</summary>
    public static int ReadListLength(ReadOnlyMemory<byte> input) =>
        Read(input, out _) is { Fields: [{ Id: 0, Kind: WireKind.VarInt or WireKind.Fixed32 } length, ..] }
            ? (int)length.Number
            : 0;

    /// <summary>Returns a type's name without the names of assemblies.</summary>
    public static string ReadTypeName(ReadOnlySpan<byte> stored)
    {
        var text = Encoding.UTF8.GetString(stored[..Math.Min(stored.Length, MaxTypeNameBytes)]);
        var name = new StringBuilder(text.Length);
        var isAssembly = false;
        for (var index = 0; index < text.Length; index++)
        {
            if (text.AsSpan(index) is [',', not ('[' or ']' or ',' or '"'), ..])
            {
                isAssembly = true;
            }
            else if (text[index] == ']')
            {
                isAssembly = false;
            }

            if (!isAssembly)
            {
                name.Append(text[index]);
            }
        }

        return name.ToString();
    }

    private void ReadAll()
    {
        var open = new Stack<WireField>();
        do
        {
            var tag = Take(1).Span[0];
            open.TryPeek(out var parent);
            if (tag == EndOfObject && parent is not null)
            {
                open.Pop();
            }
            else if (tag == EndOfGroup && parent is not null)
            {
                parent.Number++;
            }
            else
            {
                var field = ReadHeader(tag, parent);
                ReadValue(field);
                _fields.Add(field);
                parent?.Fields!.Add(field);
                if (field.Kind == WireKind.Object)
                {
                    open.Push(field);
                }
            }
        }
        while (open.Count > 0);
    }

    private WireField ReadHeader(byte tag, WireField? parent)
    {
        if (_fields.Count == MaxFields)
        {
            throw new FormatException($"only the first {MaxFields} fields are shown");
        }

        // A tag has the difference to the previous ID of its group.
        var id = (uint)(tag & ExtendedId);
        if (id == ExtendedId)
        {
            id = (uint)ReadVarInt();
        }

        var group = (int)(parent?.Number ?? 0);
        if (parent?.Fields is [.., var previous] && previous.Group == group)
        {
            id += previous.Id;
        }

        return new((WireKind)(tag >> 5), group, id, ReadType((tag >> 3) & 3));
    }

    private string? ReadType(int schema)
    {
        const int Declared = 0;
        const int WellKnown = 1;
        const int Encoded = 2;
        switch (schema)
        {
            case Declared:
                return null;
            case WellKnown:
                var id = ReadVarInt();
                return id < (ulong)WellKnownTypes.Length ? WellKnownTypes[id] : $"type {id}";
            case Encoded:
                // A version and a hash precede the name.
                Take(1 + sizeof(int));
                _types.Add(ReadTypeName(Take(ReadVarInt()).Span));
                return _types[^1];
            default:
                return Find(_types, ReadVarInt());
        }
    }

    private void ReadValue(WireField field)
    {
        switch (field.Kind)
        {
            case WireKind.Object:
                break;
            case WireKind.VarInt:
                field.Number = ReadVarInt();
                break;
            case WireKind.Bytes:
                field.Bytes = Take(ReadVarInt());
                break;
            case WireKind.Fixed32:
                field.Number = BinaryPrimitives.ReadUInt32LittleEndian(Take(sizeof(uint)).Span);
                break;
            case WireKind.Fixed64:
                field.Number = BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong)).Span);
                break;
            case WireKind.Reference:
                // Every field has a number, counted from 1, and 0 stands for null.
                var number = ReadVarInt();
                field.Target = number == 0 ? null : Find(_fields, number).Resolved;
                break;
            default:
                throw Damaged();
        }
    }

    // The number of trailing zeros is the number of further bytes.
    private ulong ReadVarInt()
    {
        var rest = _input.Span[_position..];
        var start = rest switch
        {
            [var low, var high, ..] => low | (high << 8),
            [var low] => low,
            _ => 0,
        };
        var length = BitOperations.TrailingZeroCount(start) + 1;
        if (length > 10)
        {
            throw Damaged();
        }

        Span<byte> bytes = stackalloc byte[2 * sizeof(ulong)];
        bytes.Clear();
        Take((ulong)length).Span.CopyTo(bytes);
        var lower = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
        var upper = BinaryPrimitives.ReadUInt64LittleEndian(bytes[sizeof(ulong)..]);
        return (lower >> length) | (upper << (64 - length));
    }

    private ReadOnlyMemory<byte> Take(ulong length)
    {
        if (length > (ulong)(_input.Length - _position))
        {
            throw Damaged();
        }

        var bytes = _input.Slice(_position, (int)length);
        _position += bytes.Length;
        return bytes;
    }

    private T Find<T>(List<T> earlier, ulong number) =>
        number >= 1 && number <= (ulong)earlier.Count ? earlier[(int)number - 1] : throw Damaged();

    private FormatException Damaged() =>
        new($"the events are damaged or have an unknown format at byte {_position} of {_input.Length}");
}
