namespace Orleans.Doozer.Operations.Rollback;

/// <summary>
/// The reasons for which a rollback must be forced, in the CLI, the web UI and the HTTP API. Like any write, it must also pass
/// the check for another spelling of a setting.
/// </summary>
/// <param name="Path">The path that is rolled back.</param>
/// <param name="Target">The revision to return to.</param>
/// <param name="Plan">The writes.</param>
/// <param name="Transactions">The number of transactions that they need.</param>
/// <param name="BeforeTransaction">The revision before the transaction that the history shows the target to divide.</param>
/// <param name="CommonParent">The ancestor that has all data of the undone transactions, if the path does not.</param>
internal sealed record RollbackRefusals(
    string Path, Revision Target, RollbackPlan Plan, int Transactions, Revision? BeforeTransaction, string? CommonParent)
{
    /// <summary>The number of files that a message names.</summary>
    public const int NamedFiles = 5;

    /// <summary>Gets the files that were plaintext at the target, and were encrypted when they were deleted.</summary>
    public required IReadOnlySet<string> DeletedSecrets { get; init; }

    /// <summary>Gets whether the history has every change since the target, and not only the versions.</summary>
    public required bool IsInHistory { get; init; }

    /// <summary>Gets whether an undone write may have given up a unique value.</summary>
    public required bool RisksUniqueKey { get; init; }

    /// <summary>Names the first of some files, and counts the others.</summary>
    public static string Name(IReadOnlyList<string> paths)
    {
        var names = string.Join(", ", paths.Take(NamedFiles));
        return paths.Count > NamedFiles ? $"{names} and {paths.Count - NamedFiles} more" : names;
    }

    /// <summary>Lists the causes that concern transactions, which also apply to a restore of named files.</summary>
    public static IEnumerable<string> ListSplits(string files, Revision target, Revision? beforeTransaction, string? commonParent)
    {
        if (beforeTransaction is { } before)
        {
            yield return $"revision {target} is inside a transaction, so only a part of that is undone; "
                + $"revision {before} precedes all of it";
        }

        if (commonParent is { } parent)
        {
            yield return $"a transaction after revision {target} also changed files outside {files}, so only a part of that is "
                + $"undone; choose {parent}, which contains all of them";
        }
    }

    /// <summary>Describes the restore of files to their plaintext.</summary>
    public static string DescribeExposure(IReadOnlyList<string> paths) =>
        $"the encrypted value of {Name(paths)} returns to plaintext; choose a later target, or run 'doozer encrypt' afterward";

    /// <summary>Describes the restore of states that may have given up a unique value, or returns null if it has none.</summary>
    public static string? DescribeDuplication(IEnumerable<RollbackChange> changes)
    {
        var restored = changes.Where(static change => change.Target is not null && OrleansFiles.FindOwner(change.Path) is not null);
        if (restored.Select(static change => change.Path).ToList() is not [_, ..] states)
        {
            return null;
        }

        return $"{Name(states)} may get a unique value back that another grain has taken since; check that it is free, or "
            + "change the state through the application";
    }

    /// <summary>Lists each cause with its remedy. A rollback that changes nothing has none.</summary>
    public IEnumerable<string> List()
    {
        if (Plan.Changes.Count == 0 && Plan.Blocked.Count == 0)
        {
            yield break;
        }

        if (Path == DoozerPath.Root)
        {
            yield return "/ contains every application's files; choose a smaller directory";
        }

        foreach (var split in ListSplits(Path, Target, BeforeTransaction, CommonParent))
        {
            yield return split;
        }

        if (Transactions > 1)
        {
            yield return $"{Plan.Changes.Count} files need {Transactions} transactions, and applications see the states between "
                + "them; choose a smaller directory";
        }

        if (Plan.Blocked.Count > 0)
        {
            var blocked = Name([.. Plan.Blocked.Select(static change => change.Path)]);
            yield return $"{blocked} cannot be restored, because an ephemeral file is in its place; wait until that is gone";
        }

        if (RisksUniqueKey && DescribeDuplication(Plan.Changes) is { } duplication)
        {
            yield return duplication;
        }

        var expiring = Plan.Changes.Where(static change => change is { Target: null, Current.Lease.IsNone: false });
        if (!IsInHistory && expiring.Select(static change => change.Path).ToList() is [_, ..] unknown)
        {
            yield return $"{Name(unknown)} would be deleted, because the versions do not have the earlier values of expiring "
                + "files; choose a later target, or a smaller directory";
        }

        var exposing = Plan.Changes.Where(change => change.RestoresPlaintext || DeletedSecrets.Contains(change.Path));
        if (exposing.Select(change => change.Path).ToList() is [_, ..] exposed)
        {
            yield return DescribeExposure(exposed);
        }
    }
}
