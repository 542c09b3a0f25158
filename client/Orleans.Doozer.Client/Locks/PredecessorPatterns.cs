namespace Orleans.Doozer;

/// <summary>Chooses the patterns with which a waiter watches its nearest predecessors.</summary>
internal static class PredecessorPatterns
{
    /// <summary>The maximum number of watches of one waiter, however many places its semaphore has.</summary>
    public const int MaxCount = 8;

    /// <summary>
    /// Returns the names themselves or, if they are too many, their longest prefixes that fit. The names are revisions of equal
    /// length, so a prefix also matches only entries that were appended at about the same time.
    /// </summary>
    public static string[] Cover(string[] names)
    {
        var patterns = names;
        for (var length = names.Min(name => name.Length) - 1; patterns.Length > MaxCount; length--)
        {
            patterns = [.. names.Select(name => $"{name[..length]}*").Distinct()];
        }

        return patterns;
    }
}
