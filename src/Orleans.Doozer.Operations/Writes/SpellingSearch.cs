namespace Orleans.Doozer.Operations.Writes;

/// <summary>
/// Steers a walk of an application's files past those that cannot be a spelling of some settings. A path is ruled out by its
/// first character that fits no key, and so are the paths that follow it up to the next character that fits. The cost of
/// checking a write therefore depends on the length of its key, and not on the number of stored settings.
/// </summary>
internal sealed class SpellingSearch
{
    private const char Escape = '%';

    // These are the characters of names in walking order. The escape is the first of them.
    private static readonly char[] Alphabet =
        [.. Enumerable.Range(0, 128).Select(code => (char)code).Where(DoozerPath.IsNameCharacter)];

    private readonly string[] _keys;
    private readonly int _keyStart;

    /// <param name="paths">At least one path. All have the same <see cref="SettingSpellings.FindGlob"/>.</param>
    public SpellingSearch(IReadOnlyList<string> paths)
    {
        _keys = [.. paths.Select(path => SettingSpellings.Identify(path).Key).Order(StringComparer.Ordinal)];
        _keyStart = SettingSpellings.Identify(paths[0]).Application.Length + 1;
    }

    /// <summary>Returns the position after which a walk continues, given the last file that it has found.</summary>
    public string ContinueAfter(string path)
    {
        Span<char> key = new char[path.Length - _keyStart];
        for (var length = 1; length <= key.Length; length++)
        {
            // An escape can stand for any character, so it rules nothing out.
            var character = path[_keyStart + length - 1];
            if (character == Escape)
            {
                return path;
            }

            if (!Fits(key[..length], character))
            {
                var end = $"{path[..(_keyStart + length - 1)]}{FindLastMisfit(key[..length], character)}{Alphabet[^1]}";
                return string.CompareOrdinal(end, path) > 0 ? end : path;
            }
        }

        return path;
    }

    /// <summary>Returns the last of the consecutive characters that do not fit at the end of a prefix.</summary>
    private char FindLastMisfit(Span<char> prefix, char first)
    {
        // A walk takes a directory's files before any longer name, so the next character after a slash is the escape.
        if (first == '/')
        {
            return first;
        }

        var last = Array.IndexOf(Alphabet, first);
        while (last + 1 < Alphabet.Length && !Fits(prefix, Alphabet[last + 1]))
        {
            last++;
        }

        return Alphabet[last];
    }

    /// <summary>Ends a prefix with a path's character, and determines whether a key begins with the result.</summary>
    private bool Fits(Span<char> prefix, char character)
    {
        prefix[^1] = character == '/' ? SettingFormat.KeyDelimiter : char.ToUpperInvariant(character);
        var low = 0;
        var high = _keys.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var key = _keys[middle].AsSpan();
            var order = key[..Math.Min(key.Length, prefix.Length)].SequenceCompareTo(prefix);
            if (order == 0)
            {
                return true;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return false;
    }
}
