using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Orleans.Doozer.Operations.Streams;

/// <summary>
/// Writes the values that have no fields. Most are stored without their type, which is then inferred from the ranges in which
/// Orleans uses each encoding. If several readings are likely, all are written, as in <c>"true or -1"</c>.
/// </summary>
internal static class WireScalars
{
    private const int GuidBytes = 16;
    private const int Int128Bytes = 16;
    private const int MaxDecimalScale = 28;
    private const long TicksMask = (1L << 62) - 1;

    // Orleans writes smaller integers with a variable length.
    private const int MinFixed32 = 1 << 20;
    private const long MinFixed64 = 1L << 48;

    private static readonly long MinLikelyTicks = new DateTime(1900, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks;
    private static readonly long MaxLikelyTicks = new DateTime(2200, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks;

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    public static void Write(Utf8JsonWriter json, WireField field)
    {
        if (field.Kind == WireKind.Bytes)
        {
            WriteBytes(json, field.Bytes.Span, field.Type);
        }
        else if (field.Type is "byte" or "ushort" or "uint" or "ulong" or "UInt128")
        {
            json.WriteNumberValue(field.Number);
        }
        else if (field.Kind == WireKind.VarInt)
        {
            WriteVarInt(json, field.Number, field.Type);
        }
        else if (field.Kind == WireKind.Fixed32)
        {
            WriteFixed32(json, (int)field.Number, field.Type);
        }
        else
        {
            WriteFixed64(json, (long)field.Number, field.Type);
        }
    }

    /// <summary>Returns a field's text, or null if it is probably no string.</summary>
    public static string? FindText(WireField? field) =>
        field is { Kind: WireKind.Bytes } && IsText(field.Bytes.Span, field.Type)
            ? Encoding.UTF8.GetString(field.Bytes.Span)
            : null;

    /// <summary>Returns the text of an object that has the two fields of a <see cref="DateTimeOffset"/>, or null.</summary>
    public static string? FindDateTimeOffset(WireField field)
    {
        if (field is not { Type: null or "DateTimeOffset", Number: 0, Fields: [{ Id: 0 } time, { Id: 1 } offset] }
            || time.Kind != WireKind.Fixed64 || offset.Kind != WireKind.Fixed64)
        {
            return null;
        }

        var ticks = (long)offset.Number;
        var isOffset = ticks % TimeSpan.TicksPerMinute == 0 && ticks / TimeSpan.TicksPerHour is >= -14 and <= 14;
        if (!isOffset || !IsLikelyTime((long)time.Number) || time.Number > TicksMask)
        {
            return null;
        }

        var sign = ticks < 0 ? '-' : '+';
        return FormatTime((long)time.Number) + sign + TimeSpan.FromTicks(ticks).ToString(@"hh\:mm", Invariant);
    }

    private static void WriteVarInt(Utf8JsonWriter json, ulong bits, string? type)
    {
        // A signed integer has its sign in the lowest bit. Negative ones are about as rare as unsigned ones.
        var signed = (long)(bits >> 1) ^ -(long)(bits & 1);
        if (type == "bool")
        {
            json.WriteBooleanValue(bits != 0);
        }
        else if (type == "char" && Rune.TryCreate((ushort)bits, out var character))
        {
            json.WriteStringValue(character.ToString());
        }
        else if (type == "Half")
        {
            var real = BitConverter.UInt16BitsToHalf((ushort)bits);
            WriteReal(json, real.ToString(Invariant), Half.IsFinite(real));
        }
        else if (type is not null || signed >= 0)
        {
            json.WriteNumberValue(signed);
        }
        else
        {
            json.WriteStringValue(bits == 1 ? "true or -1" : string.Create(Invariant, $"{signed} or {bits}"));
        }
    }

    private static void WriteFixed32(Utf8JsonWriter json, int bits, string? type)
    {
        var real = BitConverter.Int32BitsToSingle(bits);
        if (type == "float")
        {
            WriteReal(json, real.ToString(Invariant), float.IsFinite(real));
        }
        else if (type is null or "DateOnly" && bits is > 0 and < MinFixed32)
        {
            json.WriteStringValue(new DateTime(bits * TimeSpan.TicksPerDay, DateTimeKind.Utc).ToString("yyyy-MM-dd", Invariant));
        }
        else if (type is null && Math.Abs(real) is > 1e-6f and < 1e9f)
        {
            WriteReadings(json, [real.ToString(Invariant), .. FormatIntegers(bits, (uint)bits)]);
        }
        else if (type is null && bits < 0)
        {
            WriteReadings(json, FormatIntegers(bits, (uint)bits));
        }
        else
        {
            json.WriteNumberValue(bits);
        }
    }

    private static void WriteFixed64(Utf8JsonWriter json, long bits, string? type)
    {
        var real = BitConverter.Int64BitsToDouble(bits);
        if (type is null && bits != 0)
        {
            WriteUntypedFixed64(json, bits);
        }
        else if (type == "double")
        {
            WriteReal(json, real.ToString(Invariant), double.IsFinite(real));
        }
        else if (type is "TimeSpan" or "TimeOnly")
        {
            json.WriteStringValue(FormatDuration(bits));
        }
        else if (type == "DateTime" && (bits & TicksMask) <= DateTime.MaxValue.Ticks)
        {
            json.WriteStringValue(FormatTime(bits));
        }
        else
        {
            json.WriteNumberValue(bits);
        }
    }

    private static void WriteUntypedFixed64(Utf8JsonWriter json, long bits)
    {
        var real = BitConverter.Int64BitsToDouble(bits);
        var integers = FormatIntegers(bits, (ulong)bits);
        if (bits is > -MinFixed64 and < MinFixed64)
        {
            // A signed integer of this size would have a variable length.
            WriteReadings(json, [FormatDuration(bits), .. integers[1..]]);
        }
        else if (Math.Abs(real) is > 1e-12 and < 1e18)
        {
            WriteReadings(json, [real.ToString(Invariant), .. integers]);
        }
        else if (IsLikelyTime(bits))
        {
            WriteReadings(json, [FormatTime(bits), .. integers]);
        }
        else if (bits < 0)
        {
            WriteReadings(json, integers);
        }
        else
        {
            json.WriteNumberValue(bits);
        }
    }

    private static void WriteReadings(Utf8JsonWriter json, string[] readings) =>
        json.WriteStringValue(string.Join(" or ", readings));

    /// <summary>Returns the signed reading, followed by the unsigned one if that differs.</summary>
    private static string[] FormatIntegers(long signed, ulong unsigned) =>
        signed < 0 ? [signed.ToString(Invariant), unsigned.ToString(Invariant)] : [signed.ToString(Invariant)];

    private static string FormatDuration(long ticks) => TimeSpan.FromTicks(ticks).ToString("c", Invariant);

    private static void WriteBytes(Utf8JsonWriter json, ReadOnlySpan<byte> bytes, string? type)
    {
        if (IsText(bytes, type))
        {
            json.WriteStringValue(Encoding.UTF8.GetString(bytes));
        }
        else if (type is "Int128" or "UInt128" && bytes.Length == Int128Bytes)
        {
            json.WriteRawValue(new BigInteger(bytes, isUnsigned: type == "UInt128").ToString(Invariant));
        }
        else if (bytes.Length != GuidBytes || type is not (null or "decimal" or "Guid"))
        {
            json.WriteStringValue("0x" + Convert.ToHexStringLower(bytes));
        }
        else if (type != "Guid" && FindDecimal(bytes, isCertain: type is not null) is { } number)
        {
            json.WriteNumberValue(number);
        }
        else
        {
            json.WriteStringValue(new Guid(bytes));
        }
    }

    private static void WriteReal(Utf8JsonWriter json, string text, bool isFinite)
    {
        if (isFinite)
        {
            json.WriteRawValue(text);
        }
        else
        {
            json.WriteStringValue(text);
        }
    }

    private static bool IsText(ReadOnlySpan<byte> bytes, string? type)
    {
        if (type is not null)
        {
            return type == "string";
        }

        var controls = 0;
        foreach (var each in bytes)
        {
            if (each is < (byte)' ' and not ((byte)'\t' or (byte)'\n' or (byte)'\r'))
            {
                controls++;
            }
        }

        return 4 * controls <= bytes.Length && Utf8.IsValid(bytes);
    }

    private static decimal? FindDecimal(ReadOnlySpan<byte> bytes, bool isCertain)
    {
        if (bytes is not [0, 0, <= MaxDecimalScale and var scale, (0 or 0x80) and var sign, ..])
        {
            return null;
        }

        // A GUID that is made from a counter also starts with zeros.
        var high = BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]);
        var low = BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]);
        var isLikely = scale > 0 || (high == 0 && low < MinFixed64);
        return isCertain || isLikely ? new decimal((int)low, (int)(low >> 32), high, sign != 0, scale) : null;
    }

    private static bool IsLikelyTime(long bits) => (bits & TicksMask) >= MinLikelyTicks && (bits & TicksMask) < MaxLikelyTicks;

    // The upper two bits are the kind. A local time is stored in UTC.
    private static string FormatTime(long bits)
    {
        var kind = (bits & ~TicksMask) == 0 ? DateTimeKind.Unspecified : DateTimeKind.Utc;
        return new DateTime(bits & TicksMask, kind).ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", Invariant);
    }
}
