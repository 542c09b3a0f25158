namespace Orleans.Doozer;

/// <summary>The order in which a walk reaches files.</summary>
internal static class WalkOrder
{
    /// <summary>Determines whether a walk reaches a path after another.</summary>
    internal static bool Follows(string path, string other) => string.CompareOrdinal(SortKey(path), SortKey(other)) > 0;

    // A walk compares name by name, so the separator sorts before every character of a name.
    private static string SortKey(string path) => path.Replace('/', '\0');
}
