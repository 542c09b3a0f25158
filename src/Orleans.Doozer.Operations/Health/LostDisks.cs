namespace Orleans.Doozer.Operations.Health;

/// <summary>Describes a majority that was lost to replaced disks, for the log, the web UI and <c>doozer status</c>.</summary>
internal static class LostDisks
{
    private const int NamedMax = 3;

    /// <summary>Explains why a node waits for a majority of the previous members, and how to proceed.</summary>
    /// <param name="here">The addresses of the nodes that have their data.</param>
    /// <param name="replaced">The addresses at which nodes with empty disks run.</param>
    /// <param name="silent">The addresses that do not answer.</param>
    /// <returns>Null if a majority is present, or if no member is known.</returns>
    internal static string? Explain(
        IReadOnlyCollection<string> here, IReadOnlyCollection<string> replaced, IReadOnlyCollection<string> silent)
    {
        int all = here.Count + replaced.Count + silent.Count;
        int majority = (all / 2) + 1;
        int lacking = majority - here.Count;
        if (all == 0 || lacking <= 0)
        {
            return null;
        }

        string silence = $"there is no answer from {Join(silent)}";
        if (lacking > silent.Count)
        {
            return $"{Describe(replaced)}{(silent.Count > 0 ? $", {silence}" : "")}, "
                + $"and the data of most of the {all} nodes is needed. {Mend(replaced, here)}";
        }

        string toStart = lacking < silent.Count ? $"{lacking} of them" : silent.Count == 1 ? "it" : "them";
        return $"{majority} of the {all} nodes that keep the list of members must run"
            + $"{(replaced.Count > 0 ? $", {Describe(replaced)}" : "")}, and {silence}; start {toStart}. "
            + $"Only if too many of their disks are permanently lost, {Recover(here)}";
    }

    /// <summary>States that the disks of some nodes were replaced.</summary>
    internal static string Describe(IReadOnlyCollection<string> replaced) => replaced.Count == 1
        ? $"the disk of {Join(replaced)} was replaced by an empty one"
        : $"the disks of {Join(replaced)} were replaced by empty ones";

    /// <summary>Returns the two remedies for too many replaced disks.</summary>
    internal static string Mend(IReadOnlyCollection<string> replaced, IReadOnlyCollection<string> here)
    {
        string disks = replaced.Count == 1
            ? "disk if it still exists; only if it is"
            : "disks if they still exist; only if they are";
        return $"Start {Join(replaced)} with the old {disks} permanently lost, {Recover(here)}";
    }

    /// <summary>Lists names in a sentence, abbreviating a long list.</summary>
    internal static string Join(IEnumerable<string> names)
    {
        List<string> sorted = [.. names.Order(StringComparer.Ordinal)];
        return sorted.Count <= 1 ? string.Concat(sorted)
            : sorted.Count <= NamedMax ? $"{string.Join(", ", sorted.SkipLast(1))} and {sorted[^1]}"
            : $"{string.Join(", ", sorted.Take(NamedMax))} and {sorted.Count - NamedMax} more";
    }

    // Without a terminal, a node that was recovered before treats --recover as left over from then, and ignores it.
    private static string Recover(IReadOnlyCollection<string> here)
    {
        string step = here.Count switch
        {
            0 => "stop a node that has its data, and start it",
            1 => $"stop {Join(here)}, which has the data, and start it",
            _ => $"stop {Join(here)}, which have the data, and start the one with the highest revision",
        };
        return $"{step} once more at a terminal with --recover";
    }
}
