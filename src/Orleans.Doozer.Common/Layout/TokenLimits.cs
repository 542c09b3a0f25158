using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// The limits of an access token: a line <c>quota=BYTES</c> and a line <c>rate=CHANGES</c>, each optional. They have a file of
/// their own, because released nodes reject a token whose entry has an unknown line.
/// </summary>
/// <param name="Quota">The bytes that the token's files may take, or null for no limit.</param>
/// <param name="Rate">The changes per second that each node accepts from the token, or null for no limit.</param>
internal sealed record TokenLimits(long? Quota = null, long? Rate = null)
{
    /// <summary>The bytes that a file counts in addition to its path and value.</summary>
    public const int FileBytes = 100;

    /// <summary>Describes the content of a valid file.</summary>
    public const string Syntax = "the limits must be a line 'quota=BYTES', a line 'rate=CHANGES' of at least 1, or both";

    /// <summary>Gets the limits of a token without a file.</summary>
    public static TokenLimits None { get; } = new();

    /// <summary>Returns the path of a token's limits.</summary>
    public static string PathOf(string token) => $"{ControlPaths.TokenLimits}/{token}";

    /// <summary>Returns how many bytes a file counts toward the quota of its last writer.</summary>
    public static long SizeOf(string path, int valueLength) => FileBytes + path.Length + (long)valueLength;

    /// <summary>Parses a file, or returns null if it is invalid.</summary>
    public static TokenLimits? Parse(ReadOnlySpan<byte> content)
    {
        var limits = None;
        var lines = Encoding.UTF8.GetString(content).Split('\n',
            StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        foreach (var line in lines)
        {
            limits = limits?.With(line);
        }

        return limits;
    }

    /// <summary>Encodes the limits as the content of their file.</summary>
    public byte[] Encode() => Encoding.UTF8.GetBytes(LineOf("quota", Quota) + LineOf("rate", Rate));

    private static string LineOf(string name, long? limit) =>
        limit is null ? "" : string.Create(CultureInfo.InvariantCulture, $"{name}={limit}\n");

    private TokenLimits? With(string line)
    {
        if (line.Split('=') is not [var name, var text]
            || !long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit))
        {
            return null;
        }

        return name switch
        {
            "quota" => this with { Quota = limit },
            "rate" when limit > 0 => this with { Rate = limit },
            _ => null,
        };
    }
}
