using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Orleans.Doozer.Operations.Console;

namespace Orleans.Doozer.Operations.Rollback;

/// <summary>The state that a rollback returns to. Exactly one of the two properties is set.</summary>
/// <param name="Revision">A revision.</param>
/// <param name="TimeMs">A time in Unix milliseconds, which a node resolves to a revision.</param>
internal sealed record RollbackTarget(Revision? Revision, long? TimeMs)
{
    /// <summary>The accepted forms, for error messages.</summary>
    public const string Forms = "a revision, a time with a zone such as 2026-05-04T12:30:00Z, or an age such as 15m, 2h or 3d";

    // A time without a zone is rejected, because the operator's zone often differs from that of the shell or the node.
    private static readonly string[] TimeFormats =
    [
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", "yyyy-MM-dd'T'HH:mm'Z'", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd'T'HH:mmzzz",
    ];

    /// <summary>Parses one of the <see cref="Forms"/>. An age counts back from <paramref name="now"/>.</summary>
    public static bool TryParse(string text, DateTimeOffset now, [NotNullWhen(true)] out RollbackTarget? target)
    {
        target = ParseRevision(text) ?? ParseTime(text) ?? ParseAge(text, now);
        return target is not null;
    }

    private static RollbackTarget? ParseRevision(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) && revision > 0
            ? new(new Revision(revision), null)
            : null;

    private static RollbackTarget? ParseTime(string text) =>
        DateTimeOffset.TryParseExact(text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? new(null, time.ToUnixTimeMilliseconds())
            : null;

    private static RollbackTarget? ParseAge(string text, DateTimeOffset now)
    {
        // A plain 0 is an invalid revision, and must not mean "now".
        var hasUnit = text.Any(char.IsLetter);
        return hasUnit && GoDuration.TryParse(text, out var age) && age >= TimeSpan.Zero
            ? new(null, now.ToUnixTimeMilliseconds() - (long)age.TotalMilliseconds)
            : null;
    }
}
