using System.Globalization;

namespace Orleans.Doozer.Simulation;

/// <summary>Reports which injected bugs are caught, how soon and by which check.</summary>
internal static class InjectedBugTable
{
    /// <summary>Runs all injected bugs over the same seeds and formats a table.</summary>
    public static IEnumerable<string> Lines(long seeds)
    {
        var head = new List<string[]> { new[] { "injected bug", "first seed", $"of {seeds} seeds", "checks that caught it" } };
        var rows = head.Concat(Enum.GetValues<InjectedBug>().Where(bug => bug != InjectedBug.None)
            .AsParallel().AsOrdered().WithMergeOptions(ParallelMergeOptions.NotBuffered).Select(bug => Row(bug, seeds))).ToList();
        var widths = Enumerable.Range(0, rows[0].Length).Select(column => rows.Max(row => row[column].Length)).ToList();
        rows.Insert(1, [.. widths.Select(width => new string('-', width))]);
        return rows.Select(row => "| " + string.Join(" | ", row.Select((cell, column) => cell.PadRight(widths[column]))) + " |");
    }

    private static string[] Row(InjectedBug bug, long seeds)
    {
        var caught = Enumerable.Range(1, (int)seeds).Select(seed => SimRun.Run((ulong)seed, bug))
            .Where(result => result.Check is not null).ToList();
        var checks = caught.CountBy(result => result.Check!).OrderByDescending(check => check.Value).Select(check => check.Key);
        return
        [
            $"{bug}",
            caught.Count > 0 ? caught[0].Seed.ToString(CultureInfo.InvariantCulture) : "none",
            caught.Count.ToString(CultureInfo.InvariantCulture),
            string.Join(", ", checks),
        ];
    }
}
