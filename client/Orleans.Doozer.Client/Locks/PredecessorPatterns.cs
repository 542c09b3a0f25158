namespace Orleans.Doozer;

/// <summary>Chooses the patterns with which a waiter watches its nearest predecessors.</summary>
internal static class PredecessorPatterns
{
    /// <summary>The maximum number of watches of one waiter, however many places its semaphore has.</summary>
    public const int MaxCount = 8;

    // Coarser patterns take fewer of the node's watches, but deliver more changes that the waiter ignores.
    private const int ShortQueue = 16;
    private const int LongQueue = 1000;
    private const int MaxCountFarBack = 2;
    private const int DigitsDroppedInLongQueue = 2;

    /// <summary>Returns patterns that are fewer, and shared by more waiters, the farther back a waiter joined.</summary>
    public static string[] Choose(string[] names, long waiters) => waiters switch
    {
        <= ShortQueue => Cover(names),
        <= LongQueue => Cover(names, MaxCountFarBack),
        _ => [.. Cover(names, MaxCountFarBack).Select(Widen).Distinct()],
    };

    /// <summary>
    /// Returns the names themselves or, if they are too many, their longest prefixes that fit. The names are revisions of equal
    /// length, so a prefix also matches only entries that were appended at about the same time.
    /// </summary>
    public static string[] Cover(string[] names, int maxCount = MaxCount)
    {
        var patterns = names;
        for (var length = names.Min(name => name.Length) - 1; patterns.Length > maxCount; length--)
        {
            patterns = [.. names.Select(name => $"{name[..length]}*").Distinct()];
        }

        return patterns;
    }

    private static string Widen(string pattern)
    {
        var length = Math.Max(0, pattern.TrimEnd('*').Length - DigitsDroppedInLongQueue);
        return $"{pattern[..length]}*";
    }
}
