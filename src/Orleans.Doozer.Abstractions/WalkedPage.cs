namespace Orleans.Doozer;

/// <summary>Reads a page through a walk, for an <see cref="IDoozer"/> that was written before the interface had pages.</summary>
internal static class WalkedPage
{
    public static async Task<DoozerPage> ReadAsync(
        IDoozer doozer, string glob, string? after, int limit, DoozerRead read, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        var revision = await doozer.RevisionAsync(read, cancellationToken).ConfigureAwait(false);
        var entries = new List<DoozerEntry>();
        await foreach (var entry in doozer.WalkAsync(glob, DoozerRead.At(revision), cancellationToken).ConfigureAwait(false))
        {
            if (entries.Count == limit)
            {
                return new([.. entries], revision, HasMore: true);
            }

            if (Follows(entry.Path, after ?? ""))
            {
                entries.Add(entry);
            }
        }

        return new([.. entries], revision, HasMore: false);
    }

    /// <summary>Determines whether a walk reaches a path after another.</summary>
    public static bool Follows(string path, string other) => string.CompareOrdinal(SortKey(path), SortKey(other)) > 0;

    // A walk compares name by name, so the separator sorts before every character of a name.
    private static string SortKey(string path) => path.Replace('/', '\0');
}
