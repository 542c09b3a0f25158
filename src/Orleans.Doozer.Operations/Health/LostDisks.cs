namespace Orleans.Doozer.Operations.Health;

/// <summary>Describes a majority that was lost to replaced disks, for the log, the web UI and <c>doozer status</c>.</summary>
internal static class LostDisks
{
    private const int NamedMax = 3;

    /// <summary>Explains why a node waits for a majority of the previous members, and how to proceed.</summary>
    /// <param name="intact">The addresses of the nodes that have their data.</param>
    /// <param name="replaced">The addresses at which nodes with empty disks run.</param>
    /// <param name="unreachable">The addresses that do not answer.</param>
    /// <returns>Null if a majority is present, or if no member is known.</returns>
    internal static string? Explain(
        IReadOnlyCollection<string> intact, IReadOnlyCollection<string> replaced, IReadOnlyCollection<string> unreachable)
    {
        int all = intact.Count + replaced.Count + unreachable.Count;
        int majority = (all / 2) + 1;
        int lacking = majority - intact.Count;
        if (all == 0 || lacking <= 0)
        {
            return null;
        }

        string silence = $"there is no answer from {Join(unreachable)}";
        if (lacking > unreachable.Count)
        {
            return $"{Describe(replaced)}{(unreachable.Count > 0 ? $", {silence}" : "")}, "
                + $"and the data of most of the {all} nodes is needed. {DescribeRemedy(replaced, intact)}";
        }

        string toStart = lacking < unreachable.Count ? $"{lacking} of them" : unreachable.Count == 1 ? "it" : "them";
        return $"{majority} of the {all} nodes that keep the list of members must run"
            + $"{(replaced.Count > 0 ? $", {Describe(replaced)}" : "")}, and {silence}; start {toStart}. "
            + $"Only if too many of their disks are permanently lost, {Recover(intact)}";
    }

    /// <summary>States that the disks of some nodes were replaced.</summary>
    internal static string Describe(IReadOnlyCollection<string> replaced) => replaced.Count == 1
        ? $"the disk of {Join(replaced)} was replaced by an empty one"
        : $"the disks of {Join(replaced)} were replaced by empty ones";

    /// <summary>Returns the two remedies for too many replaced disks.</summary>
    internal static string DescribeRemedy(IReadOnlyCollection<string> replaced, IReadOnlyCollection<string> intact)
    {
        string disks = replaced.Count == 1
            ? "disk if it still exists; only if it is"
            : "disks if they still exist; only if they are";
        return $"Start {Join(replaced)} with the old {disks} permanently lost, {Recover(intact)}";
    }

    /// <summary>Lists names in a sentence, abbreviating a long list.</summary>
    internal static string Join(IEnumerable<string> names)
    {
        List<string> sorted = [.. names.Order(StringComparer.Ordinal)];
        return sorted.Count <= 1 ? string.Concat(sorted)
            : sorted.Count <= NamedMax ? $"{string.Join(", ", sorted.SkipLast(1))} and {sorted[^1]}"
            : $"{string.Join(", ", sorted.Take(NamedMax))} and {sorted.Count - NamedMax} more";
    }

    private static string Recover(IReadOnlyCollection<string> intact) => intact.Count switch
    {
        0 => "stop a node that has its data, and run 'doozerd recover' on it",
        1 => $"stop {Join(intact)}, which has the data, and run 'doozerd recover' on it",
        _ => $"stop {Join(intact)}, which have the data, and run 'doozerd recover' on one, with the others as --survivor",
    };
}
