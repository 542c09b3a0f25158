using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>Builds, validates and sanitizes the author names that are recorded with changes.</summary>
internal static class AuthorName
{
    /// <summary>The maximum length of a name: 100 characters.</summary>
    public const int MaxLength = 100;

    private const string TokenPrefix = "token:";
    private const string WebUiPrefix = "web:";
    private const string EncoderPrefix = "encrypt:";

    /// <summary>Returns the author name for the holder of an access token.</summary>
    public static string OfToken(string name) => Sanitize(TokenPrefix + name)!;

    /// <summary>Determines whether a name is that of an access token.</summary>
    public static bool IsOfToken(string name) => name.StartsWith(TokenPrefix, StringComparison.Ordinal);

    /// <summary>Returns the author name for a web UI user who is known only by address.</summary>
    public static string OfWebUi(string address) => Sanitize(WebUiPrefix + address)!;

    /// <summary>Returns the author name with which a client declares that its writes change only the encoding of values.</summary>
    public static string OfEncoder(string name) => Sanitize(EncoderPrefix + name)!;

    /// <summary>Determines whether a name comes from <see cref="OfEncoder"/>.</summary>
    public static bool IsOfEncoder(string? name) => name?.StartsWith(EncoderPrefix, StringComparison.Ordinal) == true;

    /// <summary>Describes why a client cannot use a name, or returns null if it can.</summary>
    public static string? Describe(string name) =>
        name.Length > MaxLength ? $"it has {name.Length} characters; at most {MaxLength} are allowed"
        : HasReservedPrefix(name) ? $"'{TokenPrefix}' and '{WebUiPrefix}' are reserved for identities that a node has authenticated"
        : Sanitize(name) != name ? "it is empty, begins or ends with a space, or has control characters"
        : null;

    /// <summary>Sanitizes the name that a client declares. An invalid name never causes a write to be rejected.</summary>
    public static string? SanitizeClaimed(string? name)
    {
        var clean = Sanitize(name);
        return clean is not null && HasReservedPrefix(clean) ? Sanitize("says " + clean) : clean;
    }

    /// <summary>
    /// Determines whether the log may contain a name. This rule must be the same on every node and in every version; the other
    /// rules only affect display.
    /// </summary>
    public static bool IsValidInLog(string name) => name.Length is > 0 and <= MaxLength
        && !name.AsSpan().ContainsAnyInRange('\0', '\u001F') && !name.AsSpan().ContainsAnyInRange('\u007F', '\u009F');

    private static bool HasReservedPrefix(string name) =>
        IsOfToken(name) || name.StartsWith(WebUiPrefix, StringComparison.Ordinal);

    /// <summary>
    /// Trims and truncates a name, and replaces characters that could alter a terminal's or page's output. Returns null if the
    /// result is empty.
    /// </summary>
    private static string? Sanitize(string? name)
    {
        if (name is null)
        {
            return null;
        }

        if (name.Length <= MaxLength && Ascii.IsValid(name) && IsValidInLog(name) && name[0] != ' ' && name[^1] != ' ')
        {
            return name;
        }

        var clean = new StringBuilder(MaxLength);
        foreach (var rune in name.AsSpan().Trim().EnumerateRunes())
        {
            var isUnsafe = Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
            var shown = isUnsafe ? new Rune('?') : rune;
            if (clean.Length + shown.Utf16SequenceLength > MaxLength)
            {
                break;
            }

            clean.Append(shown);
        }

        var text = clean.ToString().TrimEnd();
        return text.Length == 0 ? null : text;
    }
}
