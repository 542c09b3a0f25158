using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>What the name of an author may be.</summary>
internal static class AuthorName
{
    /// <summary>How many characters of a name are kept: 100.</summary>
    public const int MaxLength = 100;

    private const string Token = "token:";
    private const string WebView = "web:";

    /// <summary>The holder of an access token.</summary>
    public static string OfToken(string name) => Clean(Token + name)!;

    /// <summary>Somebody in the web view, of whom only the address is known.</summary>
    public static string OfWebView(string address) => Clean(WebView + address)!;

    /// <summary>Says in a sentence why a client cannot call itself so; null when it can.</summary>
    public static string? Describe(string name) =>
        name.Length > MaxLength ? $"it has {name.Length} characters; at most {MaxLength} are allowed"
        : IsProof(name) ? $"'{Token}' and '{WebView}' are reserved for identities that a node has authenticated"
        : Clean(name) != name ? "it is empty, begins or ends with a space, or has control characters"
        : null;

    /// <summary>What a client says of itself, made fit: a name is never a reason to refuse a write.</summary>
    public static string? Claimed(string? name) => Clean(name) is not { } clean ? null : IsProof(clean) ? Clean("says " + clean) : clean;

    /// <summary>Whether the log may hold it. The same for ever, on every node: the rest is for people.</summary>
    public static bool IsReadable(string name) => name.Length is > 0 and <= MaxLength
        && !name.AsSpan().ContainsAnyInRange('\0', '\u001F') && !name.AsSpan().ContainsAnyInRange('\u007F', '\u009F');

    private static bool IsProof(string name) => name.StartsWith(Token, StringComparison.Ordinal) || name.StartsWith(WebView, StringComparison.Ordinal);

    /// <summary>Without what would make a terminal or a page show something else; null when nothing is left.</summary>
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
            var shown = Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator
                ? new Rune('?') : rune;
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
