using System.Globalization;

namespace Orleans.Doozer.Operations.Health;

/// <summary>What an operator is told of nodes that came back with empty disks, or do not come back, while too few others have the data. The log, the web view and <c>doozer status</c>
/// all say it with these words, whoever found it out.</summary>
internal static class LostDisks
{
    private const int NamedMax = 3;

    /// <summary>Why a node waits for a majority of the nodes that were there before, and the two ways on.</summary>
    /// <param name="here">Where those are that have their data.</param>
    /// <param name="replaced">Where others run now, with empty disks.</param>
    /// <param name="silent">Where nobody answers.</param>
    /// <returns>Null when a majority is there, or while nobody has said who they are.</returns>
    internal static string? Explain(IReadOnlyCollection<string> here, IReadOnlyCollection<string> replaced, IReadOnlyCollection<string> silent)
    {
        int all = here.Count + replaced.Count + silent.Count;
        int lacking = (all / 2) + 1 - here.Count;
        string silence = $"there is no answer from {Join(silent)}";
        return all == 0 || lacking <= 0 ? null
            : lacking > silent.Count ? $"{Describe(replaced)}{(silent.Count > 0 ? $", {silence}" : "")}, and the data of most of the {all} nodes is needed. {Mend(replaced, here)}"
            : string.Create(CultureInfo.InvariantCulture, $"{lacking + here.Count} of the {all} nodes that keep the list of members must run{(replaced.Count > 0 ? $", {Describe(replaced)}" : "")}, and {silence}; ")
                + $"start {(lacking < silent.Count ? $"{lacking} of them" : silent.Count == 1 ? "it" : "them")}. Only if too many of their disks are permanently lost, {Recover(here)}";
    }

    /// <summary>That others run where nodes with data were.</summary>
    internal static string Describe(IReadOnlyCollection<string> replaced) =>
        replaced.Count == 1 ? $"the disk of {Join(replaced)} was replaced by an empty one" : $"the disks of {Join(replaced)} were replaced by empty ones";

    /// <summary>The two ways on when too many disks were replaced.</summary>
    internal static string Mend(IReadOnlyCollection<string> replaced, IReadOnlyCollection<string> here) =>
        $"Start {Join(replaced)} with the old {(replaced.Count == 1 ? "disk if it still exists; only if it is" : "disks if they still exist; only if they are")} permanently lost, {Recover(here)}";

    /// <summary>Some names in a sentence.</summary>
    internal static string Join(IEnumerable<string> names)
    {
        List<string> sorted = [.. names.Order(StringComparer.Ordinal)];
        return sorted.Count <= 1 ? string.Concat(sorted)
            : sorted.Count <= NamedMax ? $"{string.Join(", ", sorted.SkipLast(1))} and {sorted[^1]}"
            : string.Create(CultureInfo.InvariantCulture, $"{string.Join(", ", sorted.Take(NamedMax))} and {sorted.Count - NamedMax} more");
    }

    // At a terminal it always asks. Elsewhere, a node that was recovered before takes the option for one that was left in its start command.
    private static string Recover(IReadOnlyCollection<string> here) => here.Count switch
    {
        0 => "stop a node that has its data, and start it once more at a terminal with --recover",
        1 => $"stop {Join(here)}, which has the data, and start it once more at a terminal with --recover",
        _ => $"stop {Join(here)}, which have the data, and start the one with the highest revision once more at a terminal with --recover",
    };
}
