using System.Globalization;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// The ids of clusters that came out of one another. When most disks are lost, a node that is left goes on as a new cluster, whose id begins like the old
/// one's. So every node sees from two ids which of the clusters is over.
/// </summary>
#if DOOZER_CLIENT
internal static class ClusterLineage
#else
public static class ClusterLineage
#endif
{
    private const char Mark = '~';

    /// <summary>The id of the cluster that takes another's place.</summary>
    /// <param name="clusterId">The other.</param>
    /// <param name="epoch">Higher than of any before.</param>
    public static string Next(string clusterId, long epoch) => string.Create(CultureInfo.InvariantCulture, $"{Split(clusterId).Root}{Mark}{epoch}");

    /// <summary>Whether the cluster <paramref name="later"/> took the place of <paramref name="earlier"/>.</summary>
    public static bool Replaces(string later, string earlier)
    {
        var (one, other) = (Split(later), Split(earlier));
        return one.Root.Length > 0 && one.Root == other.Root && one.Epoch > other.Epoch;
    }

    /// <summary>Whether the cluster took the place of another one at all.</summary>
    public static bool IsSuccessor(string clusterId) => Split(clusterId).Epoch > 0;

    /// <summary>When it did; 0 when it took nobody's.</summary>
    internal static long EpochOf(string clusterId) => Split(clusterId).Epoch;

    private static (string Root, long Epoch) Split(string clusterId) =>
        clusterId.LastIndexOf(Mark) is var mark and >= 0
            && long.TryParse(clusterId.AsSpan(mark + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
            ? (clusterId[..mark], epoch)
            : (clusterId, 0);
}
