using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// Formats and parses a lease file (<see cref="LeaseId.Path"/>): the TTL in milliseconds, a space, and the owner.
/// </summary>
public static class LeaseFile
{
    /// <summary>The minimum TTL: 1 s, about the duration of a leader election.</summary>
    public const int ShortestMs = 1_000;

    /// <summary>The maximum TTL: one day.</summary>
    public const int LongestMs = 24 * 60 * 60 * 1_000;

    /// <summary>Formats the value of a lease file.</summary>
    /// <param name="time">The TTL, from 1 s to 24 h.</param>
    /// <param name="owner">A human-readable name of the owner.</param>
    public static byte[] Format(TimeSpan time, string owner) =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0} {owner}"));

    /// <summary>Reads the TTL, or returns false if it is missing or out of range.</summary>
    public static bool TryReadTime(ReadOnlySpan<byte> content, out int timeMs)
    {
        var end = content.IndexOfAnyExceptInRange((byte)'0', (byte)'9');
        var digits = end < 0 ? content : content[..end];
        return int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out timeMs)
            && (end < 0 || content[end] is (byte)' ' or (byte)'\n')
            && timeMs is >= ShortestMs and <= LongestMs;
    }

    /// <summary>Reads the owner.</summary>
    public static string ReadOwner(ReadOnlySpan<byte> content)
    {
        var space = content.IndexOf((byte)' ');
        return space < 0 ? "" : Encoding.UTF8.GetString(content[(space + 1)..]);
    }
}
