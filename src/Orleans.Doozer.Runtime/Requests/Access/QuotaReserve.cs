using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>Finds where the reserve of an access token's coordination starts.</summary>
internal static class QuotaReserve
{
    private const int MaxSteps = 10_000;
    private static readonly Glob[] Files = [.. Coordination.Directories.Select(directory => Glob.Parse($"{directory}/**"))];

    /// <summary>
    /// Returns the usage outside the directories of coordination, or 0 if those have too many files to tell. The reserve starts
    /// above it, because data exceeds the quota after concurrent writes, or after an operator has lowered the quota.
    /// </summary>
    public static long DataBytesOf(StoreView view, string author)
    {
        var bytes = view.BytesOf(author);
        var steps = 0;
        foreach (var file in Files.SelectMany(glob => view.WalkSteps(glob, null)))
        {
            steps++;
            if (steps > MaxSteps)
            {
                return 0;
            }

            if (file?.Author == author)
            {
                bytes -= TokenLimits.SizeOf(file.Path, file.Value.Length);
            }
        }

        return bytes;
    }
}
