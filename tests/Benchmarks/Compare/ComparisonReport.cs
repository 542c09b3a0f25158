using System.Globalization;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>Formats the medians of a comparison as one Markdown table, followed by a list of failures.</summary>
internal static class ComparisonReport
{
    /// <summary>Formats the samples. The other systems get a column with their ratio to the baseline, which is etcd if it was
    /// measured and the first system otherwise.</summary>
    public static string Format(Samples samples)
    {
        var systems = samples.All.Select(sample => sample.System).Distinct().ToList();
        var baseline = systems.Contains(EtcdSystem.SystemName) ? EtcdSystem.SystemName : systems.FirstOrDefault() ?? "";
        var others = systems.Where(system => system != baseline).ToList();
        var measures = samples.All.Where(sample => sample.Failure is null).Select(sample => sample.Measure).Distinct();
        var table = MarkdownTable.Format(
            ["Measure", .. systems, .. others.Select(system => $"{system} / {baseline}")],
            measures.Select(measure => (string[])
            [
                measure,
                .. systems.Select(system => MarkdownTable.Number(samples.Median(system, measure))),
                .. others.Select(system => Ratio(samples.Median(system, measure) / samples.Median(baseline, measure))),
            ]));
        var failures = samples.All.Where(sample => sample.Failure is not null).Select(sample => $"- {sample.System}, {sample}\n");
        return table + (failures.Any() ? "\n" + string.Concat(failures) : "");
    }

    private static string Ratio(double? ratio) => ratio?.ToString("0.00", CultureInfo.InvariantCulture) ?? "";
}
