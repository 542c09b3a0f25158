using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// Validates and builds paths. A path is <c>/</c> or <c>/name/name...</c>, where a name is one or more ASCII letters, digits,
/// <c>.</c>, <c>-</c> (the original Doozer's set) or <c>_ : @ + = , ~ %</c>. Paths are compared byte by byte.
/// </summary>
public static class DoozerPath
{
    /// <summary>The default maximum length of a path: 1024 characters.</summary>
    public const int DefaultMaxLength = 1024;

    /// <summary>The root directory.</summary>
    public const string Root = "/";

    /// <summary>Precedes the hash in a shortened name. No escaped text contains it.</summary>
    internal const string HashMarker = "%~";

    /// <summary>States the alphabet of names in an error.</summary>
    internal const string NameRule = "a name is made of ASCII letters, digits and . - _ : @ + = , ~ %";

    private const int HashedPrefixLength = 32;

    private const string NameAlphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:@+=,~%";
    private static readonly SearchValues<char> NameCharacters = SearchValues.Create(NameAlphabet);
    private static readonly SearchValues<char> PathCharacters = SearchValues.Create(NameAlphabet + "/");

    /// <summary>
    /// Determines whether <paramref name="path"/> is valid and at most <paramref name="maxLength"/> characters long.
    /// </summary>
    public static bool IsValid([NotNullWhen(true)] string? path, int maxLength = DefaultMaxLength) =>
        Describe(path, maxLength) is null;

    /// <summary>Describes why a path is invalid, or returns null if it is valid.</summary>
    public static string? Describe(string? path, int maxLength = DefaultMaxLength)
    {
        if (string.IsNullOrEmpty(path))
        {
            return "the path is empty; write '/' for the root";
        }

        if (path[0] != '/')
        {
            return $"the path '{Shorten(path)}' does not start with '/'";
        }

        if (path.Length > maxLength)
        {
            return $"the path has {path.Length} characters; at most {maxLength} are allowed";
        }

        return path.Length == 1 ? null : DescribeNames(path);
    }

    /// <summary>Throws if <paramref name="path"/> is invalid.</summary>
    /// <exception cref="DoozerBadPathException">The path is invalid.</exception>
    public static void Require(string? path, int maxLength = DefaultMaxLength)
    {
        if (Describe(path, maxLength) is { } problem)
        {
            throw new DoozerBadPathException(problem);
        }
    }

    /// <summary>Returns the directory that contains <paramref name="path"/>. The root is its own parent.</summary>
    public static string Parent(string path)
    {
        var slash = path.LastIndexOf('/');
        return slash <= 0 ? Root : path[..slash];
    }

    /// <summary>Joins a directory and a name.</summary>
    public static string Combine(string directory, string name) =>
        directory.Length == 1 ? directory + name : $"{directory}/{name}";

    /// <summary>Converts any text to a valid name by percent-encoding invalid characters and the percent sign.</summary>
    public static string Escape(string text)
    {
        if (string.IsNullOrEmpty(text))
        {
            throw new ArgumentException("A name is empty.", nameof(text));
        }

        var name = new StringBuilder();
        foreach (var part in Encoding.UTF8.GetBytes(text))
        {
            _ = part != '%' && IsNameCharacter((char)part)
                ? name.Append((char)part)
                : name.Append('%').Append(part.ToString("X2", CultureInfo.InvariantCulture));
        }

        return name.ToString();
    }

    /// <summary>
    /// Converts text of any length, including empty text, to a valid name. Text that is too long becomes a prefix and a hash,
    /// separated by a marker that <see cref="Escape(string)"/> never produces.
    /// </summary>
    internal static string Escape(string text, int maxLength)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.Length == 0)
        {
            return "%";
        }

        var escaped = Escape(text);
        if (escaped.Length <= maxLength)
        {
            return escaped;
        }

        var hash = $"{HashMarker}{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}";
        var beginning = Escape(text[..Math.Min(text.Length, HashedPrefixLength)]);
        return beginning[..Math.Min(beginning.Length, maxLength - hash.Length)] + hash;
    }

    /// <summary>Reverses <see cref="Escape(string)"/>.</summary>
    public static string Unescape(string name) => Uri.UnescapeDataString(name);

    /// <summary>Determines whether a path equals <paramref name="directory"/> or lies below it.</summary>
    internal static bool IsAtOrBelow(string path, string directory) =>
        path.StartsWith(directory, StringComparison.Ordinal)
        && (path.Length == directory.Length || directory.Length == 1 || path[directory.Length] == '/');

    internal static bool IsNameCharacter(char character) => NameCharacters.Contains(character);

    /// <summary>Names the first character that is not allowed, as in "the character U+00E9 (é)", or returns null.</summary>
    internal static string? FindBadCharacter(string text, Func<char, bool> isAllowed)
    {
        foreach (var rune in text.EnumerateRunes())
        {
            if (!rune.IsAscii || !isAllowed((char)rune.Value))
            {
                var isVisible = Rune.IsLetterOrDigit(rune) || Rune.IsPunctuation(rune) || Rune.IsSymbol(rune);
                return $"the character U+{rune.Value:X4}{(isVisible ? $" ({rune})" : "")}";
            }
        }

        return null;
    }

    internal static string Shorten(string text) => text.Length <= 64 ? text : text[..64] + "...";

    private static string? DescribeNames(string path)
    {
        var bad = path.AsSpan().IndexOfAnyExcept(PathCharacters);
        if (bad >= 0)
        {
            return $"the path '{Shorten(path)}' contains {FindBadCharacter(path[bad..], IsNameCharacter)}; {NameRule}";
        }

        if (path[^1] == '/' || path.Contains("//", StringComparison.Ordinal))
        {
            return $"the path '{Shorten(path)}' has an empty name; remove any '//' and a trailing '/'";
        }

        return null;
    }
}
