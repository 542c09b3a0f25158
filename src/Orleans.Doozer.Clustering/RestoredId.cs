using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// The id of a cluster that was restored from a backup. It says when that was, and at which addresses. The backup cannot name the nodes whose places it takes: disks may have been
/// replaced since it was made.
/// </summary>
internal static partial class RestoredId
{
    // The id travels with every message, and the membership table has 1,024 characters for it and a node's name.
    private const int MostPlaces = 16;
    private const int PlaceBytes = 2;

    /// <summary>Makes one.</summary>
    /// <param name="clusterId">An id that no cluster has.</param>
    /// <param name="epoch">The cluster's first revision: higher than of any before.</param>
    /// <param name="addresses">Its list of all nodes.</param>
    public static string Create(string clusterId, long epoch, IEnumerable<string> addresses) =>
        string.Create(CultureInfo.InvariantCulture, $"{clusterId}-restored-{epoch}-{string.Concat(addresses.Take(MostPlaces).Select(Digest))}");

    /// <summary>Whether the cluster was restored from a backup.</summary>
    public static bool Is(string clusterId) => Parts().IsMatch(clusterId);

    /// <summary>Whether a cluster was restored in the place of an earlier one.</summary>
    /// <param name="later">The id of the one that may have been.</param>
    /// <param name="earlier">The id of the other.</param>
    /// <param name="addresses">Where the other has its nodes, without the address at which the two met. A backup that is only tried out there, or a list with one wrong address, shuts out nobody.</param>
    public static bool ShutsOut(string later, string earlier, IEnumerable<string> addresses) =>
        Parts().Match(later) is { Success: true } parts && EpochOf(later) > EpochOf(earlier)
        && parts.Groups["places"].Value.Chunk(2 * PlaceBytes).Select(place => new string(place)).Intersect(addresses.Select(Digest)).Any();

    /// <summary>When a cluster was restored or recovered last; 0 for never.</summary>
    private static long EpochOf(string clusterId) => Math.Max(
        ClusterLineage.EpochOf(clusterId), long.TryParse(Parts().Match(clusterId).Groups["epoch"].ValueSpan, CultureInfo.InvariantCulture, out var epoch) ? epoch : 0);

    private static string Digest(string address) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(address.ToUpperInvariant())), 0, PlaceBytes);

    [GeneratedRegex("-restored-(?<epoch>[0-9]+)-(?<places>[0-9a-f]*)")]
    private static partial Regex Parts();
}
