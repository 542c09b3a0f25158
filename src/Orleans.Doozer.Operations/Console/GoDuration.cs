using System.Buffers;
using System.Globalization;

namespace Orleans.Doozer.Operations.Console;

/// <summary>Parses the durations of all options: Go's syntax (<c>1m30s</c>, <c>250ms</c>), and <c>d</c> for days.</summary>
internal static class GoDuration
{
    private static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");

    /// <summary>Parses a duration, or a number that counts in <paramref name="plainUnit"/>, such as <c>ms</c>.</summary>
    internal static bool TryParse(string text, string plainUnit, out TimeSpan duration) =>
        TryParse(text.AsSpan().ContainsAnyExcept(NumberCharacters) ? text : text + plainUnit, out duration);

    /// <summary>Parses a duration. Only 0 needs no unit.</summary>
    internal static bool TryParse(string text, out TimeSpan duration)
    {
        duration = TimeSpan.Zero;
        ReadOnlySpan<char> rest = text;
        bool isNegative = rest.StartsWith("-");
        if (isNegative || rest.StartsWith("+"))
        {
            rest = rest[1..];
        }

        if (rest is "0")
        {
            return true;
        }

        decimal nanoseconds = 0;
        bool isEmpty = rest.IsEmpty;
        while (!rest.IsEmpty)
        {
            if (!TryTakePart(ref rest, out decimal part))
            {
                return false;
            }

            nanoseconds += part;
            if (nanoseconds > (decimal)long.MaxValue * TimeSpan.NanosecondsPerTick)
            {
                return false;
            }
        }

        // Round up, so that a tiny duration does not become zero, which means "no limit".
        long ticks = (long)Math.Ceiling(nanoseconds / TimeSpan.NanosecondsPerTick);
        duration = TimeSpan.FromTicks(isNegative ? -ticks : ticks);
        return !isEmpty;
    }

    private static bool TryTakePart(ref ReadOnlySpan<char> rest, out decimal nanoseconds)
    {
        nanoseconds = 0;
        int numberEnd = rest.IndexOfAnyExcept(NumberCharacters);
        if (numberEnd <= 0 || !decimal.TryParse(
            rest[..numberEnd], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal number))
        {
            return false;
        }

        rest = rest[numberEnd..];
        int unitEnd = rest.IndexOfAny(NumberCharacters);
        ReadOnlySpan<char> unit = unitEnd < 0 ? rest : rest[..unitEnd];
        rest = rest[unit.Length..];
        long scale = unit switch
        {
            "ns" => 1,
            "us" or "\u00b5s" or "\u03bcs" => 1_000,
            "ms" => 1_000_000,
            "s" => 1_000_000_000,
            "m" => 60_000_000_000,
            "h" => 3_600_000_000_000,
            "d" => 86_400_000_000_000,
            _ => 0,
        };
        if (scale == 0 || number > 1e24m / scale)
        {
            return false;
        }

        nanoseconds = number * scale;
        return true;
    }
}
