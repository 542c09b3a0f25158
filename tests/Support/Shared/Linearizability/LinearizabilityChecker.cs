namespace Orleans.Doozer.Linearizability;

/// <summary>The outcome of a check.</summary>
internal enum Verdict
{
    /// <summary>Some order explains all results.</summary>
    Linearizable,

    /// <summary>No order explains all results.</summary>
    Violated,

    /// <summary>The limit was reached before an order was found or excluded.</summary>
    Undecided,
}

/// <summary>The verdict on a history, with an explanation.</summary>
/// <param name="Verdict">The worst verdict of all files.</param>
/// <param name="Explanation">The file and the point where the search got stuck; empty on success.</param>
/// <param name="Work">The number of candidates examined.</param>
internal sealed record LinearizabilityResult(Verdict Verdict, string Explanation, long Work);

/// <summary>
/// Checks whether a client history is linearizable, modeling each file as a register (Wing and Gong 1993, with the memoization of
/// Lowe 2017). The checker knows nothing of revisions, slots or nodes. Linearizability is local, so each file is checked
/// separately.
/// </summary>
internal static class LinearizabilityChecker
{
    /// <summary>Limits a check to about one second and 200 MB.</summary>
    public const long DefaultLimit = 5_000_000;

    /// <summary>Checks a history.</summary>
    /// <param name="history">All operations, in any order. Initially no file exists.</param>
    /// <param name="limit">The maximum number of candidates to examine per file.</param>
    public static LinearizabilityResult Check(IEnumerable<Operation> history, long limit = DefaultLimit)
    {
        var result = new LinearizabilityResult(Verdict.Linearizable, "", 0);
        foreach (var file in history.GroupBy(operation => operation.Key))
        {
            var search = new LinearizationSearch([.. file], limit);
            var verdict = search.Run();
            result = result with { Work = result.Work + search.Work };
            if (verdict == Verdict.Undecided && result.Verdict == Verdict.Linearizable)
            {
                result = result with { Verdict = verdict, Explanation = $"{file.Key}: undecided after {limit} candidates" };
            }

            if (verdict == Verdict.Violated)
            {
                return result with { Verdict = verdict, Explanation = $"{file.Key}: {search.Explain()}" };
            }
        }

        return result;
    }
}
