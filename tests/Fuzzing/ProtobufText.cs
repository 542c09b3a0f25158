using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Orleans.Doozer.Fuzzing;

/// <summary>
/// A text form of protobuf: field number, colon, value. <c>2:1 4:"/x" 5:{1:"a"} 4:#7</c> holds a number, a string, a nested
/// message and, after #, a 64-bit number. Anything else is ignored.
/// </summary>
internal static partial class ProtobufText
{
    private const int Varint = 0;
    private const int Fixed = 1;
    private const int Bytes = 2;

    public static byte[] Encode(string text)
    {
        var bytes = new List<byte>();
        var open = new Stack<int>();
        foreach (Match part in Parts().Matches(text))
        {
            if (part.Value == "}")
            {
                if (open.TryPop(out var start))
                {
                    bytes.InsertRange(start, Number(bytes.Count - start));
                }

                continue;
            }

            var value = part.Groups["value"].Value;
            var kind = value[0] switch { '#' => Fixed, '"' or '{' => Bytes, _ => Varint };
            bytes.AddRange(Number((Parse(part.Groups["field"].Value) << 3) | (uint)kind));
            if (value == "{")
            {
                open.Push(bytes.Count);
            }
            else if (kind == Bytes)
            {
                var quoted = Encoding.UTF8.GetBytes(value[1..^1]);
                bytes.AddRange([.. Number(quoted.Length), .. quoted]);
            }
            else
            {
                var fixedBytes = new byte[sizeof(long)];
                BinaryPrimitives.WriteInt64LittleEndian(fixedBytes, Parse(value.TrimStart('#')));
                bytes.AddRange(kind == Fixed ? fixedBytes : Number(Parse(value)));
            }
        }

        return [.. bytes];
    }

    private static long Parse(string number) => long.TryParse(number, CultureInfo.InvariantCulture, out var value) ? value : long.MinValue;

    private static byte[] Number(long value)
    {
        var bytes = new List<byte>();
        var rest = (ulong)value;
        for (; rest > 0x7F; rest >>= 7)
        {
            bytes.Add((byte)(rest | 0x80));
        }

        return [.. bytes, (byte)rest];
    }

    [GeneratedRegex("""
        (?<field>\d+):(?<value>\#?-?\d+|"[^"]*"|\{)|\}
        """)]
    private static partial Regex Parts();
}
