namespace Orleans.Doozer.Viewer.Api;

/// <summary>
/// The text of a filter. It matches any part of a path, or its start if it begins with a slash, in any letter case. The path
/// counts both as it is stored and as <c>lib/readable.js</c> displays it.
/// </summary>
internal sealed class PathText(string text)
{
    private const int HashDigits = 64;
    private const int DisplayedHashDigits = 8;

    /// <summary>The length of one character's escapes, at most.</summary>
    private const int EscapesMax = 12;

    private readonly Glob? _wildcards = ParseWildcards(text);

    public bool IsMatch(string path)
    {
        if (IsPartOf(path) || MatchesWildcards(path))
        {
            return true;
        }

        if (!path.Contains('%', StringComparison.Ordinal))
        {
            return false;
        }

        return IsPartOf(string.Join('/', path.Split('/').Select(Display)))
            || MatchesWildcards(path.Replace("%2F", "/", StringComparison.Ordinal));
    }

    private static Glob? ParseWildcards(string text)
    {
        if (!text.AsSpan().ContainsAny('*', '?'))
        {
            return null;
        }

        var pattern = string.Concat(text.EnumerateRunes().Select(static rune => rune.Value switch
        {
            '/' or '*' or '?' or '%' => rune.ToString(),
            _ => DoozerPath.Escape(rune.ToString()),
        }));
        if (!pattern.StartsWith('/'))
        {
            pattern = $"/**{pattern}**";
        }
        else if (pattern.EndsWith('/'))
        {
            pattern += "**";
        }

        // A text that is no valid glob, such as a URL, can still be a part of a displayed path.
        return Glob.TryParse(pattern.ToUpperInvariant(), out var glob) ? glob : null;
    }

    private static string Display(string name)
    {
        var marker = name.LastIndexOf(DoozerPath.HashMarker, StringComparison.Ordinal);
        var hash = marker + DoozerPath.HashMarker.Length;
        if (marker < 0 || name.Length - hash != HashDigits)
        {
            return Unescape(name) ?? name;
        }

        // The start of a shortened name can end inside a character's escapes.
        for (var end = marker; end >= Math.Max(0, marker - EscapesMax); end--)
        {
            if (Unescape(name[..end]) is { } start)
            {
                return $"{start}…{name.AsSpan(hash, DisplayedHashDigits)}";
            }
        }

        return name;
    }

    /// <summary>Returns the text whose escaped form is the name, or null if there is none.</summary>
    private static string? Unescape(string name)
    {
        if (!name.Contains('%', StringComparison.Ordinal))
        {
            return name;
        }

        var unescaped = DoozerPath.Unescape(name);
        return DoozerPath.Escape(unescaped) == name ? unescaped : null;
    }

    private bool IsPartOf(string path) => text.StartsWith('/')
        ? path.StartsWith(text, StringComparison.OrdinalIgnoreCase)
        : path.Contains(text, StringComparison.OrdinalIgnoreCase);

    private bool MatchesWildcards(string path) => _wildcards?.IsMatch(path.ToUpperInvariant()) == true;
}
