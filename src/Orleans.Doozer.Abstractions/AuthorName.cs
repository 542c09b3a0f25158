using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>Builds, validates and sanitizes the author names that are recorded with changes.</summary>
internal static class AuthorName
{
    /// <summary>The maximum length of a name: 100 characters.</summary>
    public const int MaxLength = 100;

    private const string Token = "token:";
    private const string WebView = "web:";

    /// <summary>Returns the author name for the holder of an access token.</summary>
    public static string OfToken(string name) => Clean(Token + name)!;

    /// <summary>Returns the author name for a web UI user who is known only by address.</summary>
    public static string OfWebView(string address) => Clean(WebView + address)!;

    /// <summary>Describes why a client cannot use a name, or returns null if it can.</summary>
    public static string? Describe(string name) =>
        name.Length > MaxLength ? $"it has {name.Length} characters; at most {MaxLength} are allowed"
        : IsProof(name) ? $"'{Token}' and '{WebView}' are reserved for identities that a node has authenticated"
        : Clean(name) != name ? "it is empty, begins or ends with a space, or has control characters"
        : null;

    /// <summary>Sanitizes the name that a client declares. An invalid name never causes a write to be rejected.</summary>
    public static string? Claimed(string? name)
    {
        var clean = Clean(name);
        return clean is not null && IsProof(clean) ? Clean("says " + clean) : clean;
    }

    /// <summary>
    /// Determines whether the log may contain a name. This rule must be the same on every node and in every version; the other
    /// rules only affect display.
    /// </summary>
    public static bool IsReadable(string name) => name.Length is > 0 and <= MaxLength
        && !name.AsSpan().ContainsAnyInRange('\0', '\u001F') && !name.AsSpan().ContainsAnyInRange('\u007F', '\u009F');

    private static bool IsProof(string name) =>
        name.StartsWith(Token, StringComparison.Ordinal) || name.StartsWith(WebView, StringComparison.Ordinal);

    /// <summary>
    /// Trims and truncates a name, and replaces characters that could alter a terminal's or page's output. Returns null if the
    /// result is empty.
    /// </summary>
    private static string? Clean(string? name)
    {
        if (name is null)
        {
            return null;
        }

        if (name.Length <= MaxLength && Ascii.IsValid(name) && IsReadable(name) && name[0] != ' ' && name[^1] != ' ')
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

            clean.Append(shown.ToString());
        }

        var text = clean.ToString().TrimEnd();
        return text.Length == 0 ? null : text;
    }
}
