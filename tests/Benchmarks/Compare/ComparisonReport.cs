using System.Globalization;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>Formats the medians of a comparison as one Markdown table, followed by a list of failures.</summary>
internal static class ComparisonReport
{
    /// <summary>Formats the samples. The other systems get a column with their ratio to the baseline, which is etcd if it was
    /// measured and the first system otherwise. The ratio of the medians is followed by the range of the rounds, and with
    /// <paramref name="allRanges"/>, so is each median.</summary>
    public static string Format(Samples samples, bool allRanges = false)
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
                .. systems.Select(system => Summarize(samples, system, measure, allRanges)),
                .. others.Select(system => Compare(samples, system, baseline, measure)),
            ]));
        var failures = samples.All.Where(sample => sample.Failure is not null).Select(sample => $"- {sample.System}, {sample}\n");
        return table + (failures.Any() ? "\n" + string.Concat(failures) : "");
    }

    private static string Summarize(Samples samples, string system, string measure, bool withRange)
    {
        var median = MarkdownTable.Number(samples.Median(system, measure));
        if (withRange && samples.Values(system, measure) is [var lowest, .., var highest])
        {
            return $"{median} ({MarkdownTable.Number(lowest)}-{MarkdownTable.Number(highest)})";
        }

        return median;
    }

    private static string Compare(Samples samples, string system, string baseline, string measure)
    {
        var median = Ratio(samples.Median(system, measure) / samples.Median(baseline, measure));
        var rounds = samples.Ratios(system, baseline, measure);
        return rounds.Length > 1 ? $"{median} ({Ratio(rounds.Min())}-{Ratio(rounds.Max())})" : median;
    }

    private static string Ratio(double? ratio) => ratio?.ToString("0.00", CultureInfo.InvariantCulture) ?? "";
}
