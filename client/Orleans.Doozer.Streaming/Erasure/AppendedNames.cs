using System.Globalization;

namespace Orleans.Doozer.Streaming;

/// <summary>Selects appended files by the revision that is their name, so that a node sends no older values.</summary>
internal static class AppendedNames
{
    /// <summary>Returns at most two patterns that match the names of a range of revisions, and some before it.</summary>
    /// <param name="after">The revision before the range, or null for all names.</param>
    /// <param name="through">The last revision of the range.</param>
    public static IEnumerable<string> Between(Revision? after, Revision through)
    {
        if (after is not { } known || through < known)
        {
            return ["*"];
        }

        if (through == known)
        {
            return [];
        }

        // A range that is shorter than a power of ten touches at most two of its multiples.
        var digits = (through.Value - known.Value).ToString(CultureInfo.InvariantCulture).Length;
        return new[] { known.Next, through }.Select(revision => NameOf(revision)[..^digits] + "*").Distinct();
    }

    private static string NameOf(Revision revision) => DoozerWrite.AppendedPath("/d", revision)["/d/".Length..];
}
