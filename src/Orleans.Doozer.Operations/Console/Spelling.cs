using F23.StringSimilarity;

namespace Orleans.Doozer.Operations.Console;

/// <summary>Suggests corrections for misspelled words.</summary>
internal static class Spelling
{
    private static readonly OptimalStringAlignment Alignment = new();

    /// <summary>Returns the known word that was probably meant, or null if none is similar.</summary>
    internal static string? FindNearest(string word, IEnumerable<string> known)
    {
        string meant = Normalize(word);
        string? nearest = known.OrderBy(candidate => EditDistance(meant, Normalize(candidate)))
            .ThenBy(candidate => Math.Abs(meant.Length - Normalize(candidate).Length)).FirstOrDefault();
        return nearest is not null && EditDistance(meant, Normalize(nearest)) <= 1 + (meant.Length / 4) ? nearest : null;
    }

    /// <summary>Removes punctuation from a name and converts it to upper case.</summary>
    internal static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    /// <summary>
    /// Counts the substitutions, insertions, deletions and transpositions between two words. A word that merely extends the
    /// other, as DATA_DIR extends DATA, has distance 1.
    /// </summary>
    internal static int EditDistance(string left, string right)
    {
        const int MinPrefixLength = 3;
        if (left != right && Math.Min(left.Length, right.Length) >= MinPrefixLength
            && (left.StartsWith(right, StringComparison.Ordinal) || right.StartsWith(left, StringComparison.Ordinal)))
        {
            return 1;
        }

        return (int)Alignment.Distance(left, right);
    }
}
