using System.Globalization;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>Formats the results as a table, followed by the exemptions and the failures.</summary>
internal static class FeatureReport
{
    private static readonly string[] Header =
    [
        "Feature (interface)", "Size", "Client CPU (ms)", "Node CPU (ms)", "Client (kB)", "Node (kB)", "Requests",
        "CPU growth", "Allocation growth", "Request growth",
    ];

    public static string Format(IEnumerable<RowResult> results)
    {
        RowResult[] ordered =
            [.. results.OrderBy(result => result.Failure is null).ThenByDescending(result => result.WorstGrowth)];
        var exemptions = ordered.Where(result => result.Row.OrleansLimit is not null)
            .Select(result => $"\nExempt: {result.Row.Name}: {result.Row.OrleansLimit}");
        var failures = ordered.Where(result => result.Failure is not null)
            .Select(result => $"\nFailed: {result.Row.Name}: {result.Failure}");
        return MarkdownTable.Format(Header, ordered.Where(result => result.Measurement.Error is null).Select(Cells))
            + string.Concat(exemptions.Concat(failures));
    }

    private static string[] Cells(RowResult result)
    {
        var usual = result.Measurement.Usual;
        return
        [
            result.Row.Name,
            Whole(result.Row.Size),
            MarkdownTable.Number(usual.Client.CpuMs),
            MarkdownTable.Number(usual.Node.CpuMs),
            Whole(usual.Client.Bytes / 1000),
            Whole(usual.Node.Bytes / 1000),
            Whole(usual.Total().Requests),
            MarkdownTable.Number(result.CpuGrowth),
            MarkdownTable.Number(result.AllocationGrowth),
            MarkdownTable.Number(result.RequestGrowth),
        ];
    }

    private static string Whole(long number) => number.ToString("#,0", CultureInfo.InvariantCulture);
}
