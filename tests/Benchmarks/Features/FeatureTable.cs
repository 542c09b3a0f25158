using Orleans.Doozer.Benchmarks.Features.Rows;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>
/// The rows of all features. An operation does an amount of work that is proportional to the size, such as taking N items from
/// a queue of N. A step whose cost depends on the size therefore makes the total grow about a hundredfold.
/// </summary>
internal static class FeatureTable
{
    /// <summary>Gets one row for each feature and interface.</summary>
    public static IReadOnlyList<Row> All { get; } =
    [
        .. new[]
        {
            FileRows.All, WatchRows.All, HistoryRows.All, LockRows.All, RecipeRows.All, JobRows.All, SettingRows.All,
            DiscoveryRows.All, ProviderRows.All, StreamRows.All, OperationRows.All,
        }.SelectMany(rows => rows).SelectMany(row => row.Split()),
    ];

    /// <summary>Returns the rows whose name contains one of the filters, or all rows without a filter.</summary>
    /// <exception cref="UsageException">A filter matches no row.</exception>
    public static List<Row> Select(string[] filters)
    {
        if (filters.FirstOrDefault(filter => !All.Any(row => Matches(row, filter))) is { } unknown)
        {
            throw new UsageException($"--only: no row's name contains '{unknown}'; --list prints the names");
        }

        return [.. All.Where(row => filters.Length == 0 || filters.Any(filter => Matches(row, filter)))];
    }

    private static bool Matches(Row row, string filter) => row.Name.Contains(filter, StringComparison.OrdinalIgnoreCase);
}
