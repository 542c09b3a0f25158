using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>Computes how far an access token's coordination may exceed its quota.</summary>
internal static class QuotaReserve
{
    private const long AcquisitionBytes = 64 << 10;
    private const long CompletionBytes = 256 << 10;
    private const int MaxSteps = 10_000;
    private static readonly Glob[] Files = [.. Coordination.Directories.Select(directory => Glob.Parse($"{directory}/**"))];

    /// <summary>Returns the size of the reserve. A quota of zero still forbids all new files.</summary>
    public static long SizeOf(WritePriority priority, long quota) => priority switch
    {
        WritePriority.Data => 0,
        WritePriority.Acquisition => Math.Min(quota, AcquisitionBytes),
        _ => CompletionBytes,
    };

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
