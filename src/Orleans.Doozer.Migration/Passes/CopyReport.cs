using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>The result of one pass of a <see cref="ProviderCopy"/>. <see cref="ToString"/> formats it for people.</summary>
public sealed class CopyReport
{
    internal CopyReport()
    {
    }

    /// <summary>Gets whether the pass found no problem. After the last pass, the silos may then start on the target.</summary>
    public bool Succeeded => ProblemCount == 0;

    /// <summary>Gets the counts of states, by the name of their storage. Stream subscriptions are states too.</summary>
    public IReadOnlyDictionary<string, CopyCounts> States { get; internal init; } = null!;

    /// <summary>Gets the counts of reminders.</summary>
    public CopyCounts Reminders { get; internal init; }

    /// <summary>Gets the problems, at most 1,000 of each kind.</summary>
    public IReadOnlyList<CopyProblem> Problems { get; internal init; } = [];

    /// <summary>Gets the number of all problems.</summary>
    public int ProblemCount { get; internal init; }

    /// <summary>Gets at most 1,000 warnings, such as those for states that are close to Doozer's size limit.</summary>
    public IReadOnlyList<string> Warnings { get; internal init; } = [];

    /// <summary>Gets the duration of the pass.</summary>
    public TimeSpan Elapsed { get; internal init; }

    internal IReadOnlyList<string> Notes { get; init; } = [];

    internal bool IsLast { get; init; }

    /// <summary>Formats the counts, the use of a Doozer target, the warnings, the problems and the result.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        var culture = CultureInfo.InvariantCulture;

        // The zeros of a pass that stopped before it copied would suggest an empty source.
        if (Succeeded || States.Values.Append(Reminders).Any(counts => counts != default))
        {
            foreach (var (storage, counts) in States)
            {
                text.AppendLine(culture, $"States in {storage}: {Describe(counts)}");
            }

            text.AppendLine(culture, $"Reminders: {Describe(Reminders)}");
        }

        var findings = Warnings.Select(warning => $"Warning: {warning}")
            .Concat(Problems.Select(problem => $"Problem ({problem.Kind}): {problem.Message}"));
        foreach (var line in Notes.Concat(findings))
        {
            text.AppendLine(line);
        }

        return text.Append(DescribeResult()).ToString();
    }

    private static string Describe(CopyCounts counts) =>
        $"{counts.Written} written, {counts.Unchanged} unchanged, {counts.Removed} removed";

    private string DescribeResult()
    {
        var time = Elapsed.TotalSeconds.ToString("0.0 s", CultureInfo.InvariantCulture);
        return (Succeeded, IsLast) switch
        {
            (true, true) => $"The last pass succeeded in {time}. Start the silos on the target.",
            (true, false) => $"The rehearsal succeeded in {time}.",
            (false, true) => $"The last pass FAILED in {time}. Problems: {ProblemCount}. The source is unchanged.",
            (false, false) => $"The rehearsal FAILED in {time}. Problems: {ProblemCount}. The source is unchanged.",
        };
    }
}

/// <summary>The number of records that a pass has handled. A record with a problem may be missing.</summary>
/// <param name="Written">The records that were missing or different in the target.</param>
/// <param name="Unchanged">The records that the target already had.</param>
/// <param name="Removed">The records that only the target had.</param>
public readonly record struct CopyCounts(int Written, int Unchanged, int Removed);
