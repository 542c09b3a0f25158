namespace Orleans.Doozer.Operations.Console;

/// <summary>Finds what somebody meant who misspelt a word.</summary>
internal static class Spelling
{
    /// <summary>The known word that was probably meant; null when none is near.</summary>
    internal static string? FindNearest(string word, IEnumerable<string> known)
    {
        string meant = Squeeze(word);
        string? nearest = known.OrderBy(one => Measure(meant, Squeeze(one))).ThenBy(one => Math.Abs(meant.Length - Squeeze(one).Length)).FirstOrDefault();
        return nearest is not null && Measure(meant, Squeeze(nearest)) <= 1 + (meant.Length / 4) ? nearest : null;
    }

    /// <summary>A name without what people write in different ways.</summary>
    internal static string Squeeze(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    /// <summary>How many letters are wrong, missing, too many or in the wrong order. A word that only goes on, as DATA_DIR, is near too.</summary>
    internal static int Measure(string left, string right)
    {
        const int FewestLetters = 3;
        if (left != right && Math.Min(left.Length, right.Length) >= FewestLetters && (left.StartsWith(right, StringComparison.Ordinal) || right.StartsWith(left, StringComparison.Ordinal)))
        {
            return 1;
        }

        int[,] distances = new int[left.Length + 1, right.Length + 1];
        for (int i = 0; i <= left.Length; i++)
        {
            for (int j = 0; j <= right.Length; j++)
            {
                distances[i, j] = i == 0 || j == 0 ? i + j : Math.Min(
                    Math.Min(distances[i - 1, j], distances[i, j - 1]) + 1, distances[i - 1, j - 1] + (left[i - 1] == right[j - 1] ? 0 : 1));
                if (i > 1 && j > 1 && left[i - 1] == right[j - 2] && left[i - 2] == right[j - 1])
                {
                    distances[i, j] = Math.Min(distances[i, j], distances[i - 2, j - 2] + 1);
                }
            }
        }

        return distances[left.Length, right.Length];
    }
}
