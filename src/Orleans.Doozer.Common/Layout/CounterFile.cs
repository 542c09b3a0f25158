using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>Defines the value of a counter: a 64-bit integer in decimal text, with an optional sign.</summary>
internal static class CounterFile
{
    /// <summary>The length of the lowest value.</summary>
    public const int MaxBytes = 20;

    private const NumberStyles Style = NumberStyles.AllowLeadingSign;

    public static byte[] Format(long value) => Encoding.UTF8.GetBytes(value.ToString(CultureInfo.InvariantCulture));

    /// <exception cref="FormatException">The text is not a number.</exception>
    /// <exception cref="OverflowException">The number has more than 64 bits.</exception>
    public static long Parse(ReadOnlySpan<byte> text) => long.Parse(text, Style, CultureInfo.InvariantCulture);

    /// <summary>Returns the sum, or null if it or an operand is invalid.</summary>
    public static byte[]? TryAdd(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        if (!TryParse(left, out var first) || !TryParse(right, out var second))
        {
            return null;
        }

        var sum = (Int128)first + second;
        return sum < long.MinValue || sum > long.MaxValue ? null : Format((long)sum);
    }

    // Replicas must agree even if their runtimes differ, so this does not rely on .NET's tolerance of trailing null characters.
    private static bool TryParse(ReadOnlySpan<byte> text, out long value) =>
        long.TryParse(text, Style, CultureInfo.InvariantCulture, out value) && char.IsAsciiDigit((char)text[^1]);
}
