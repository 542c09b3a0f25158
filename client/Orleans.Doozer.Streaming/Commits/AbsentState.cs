namespace Orleans.Doozer.Streaming;

/// <summary>
/// Requires that a state still does not exist, in place of writing it. The late event of a cleared or erased grain must not create
/// it again.
/// </summary>
internal sealed class AbsentState(CommitTarget target, Revision revision) : WritePart
{
    private Revision _revision = revision;

    /// <summary>Returns the part for a state that is missing or cleared, or null if the state exists.</summary>
    public static async Task<AbsentState?> FindAsync(CommitTarget target)
    {
        var stat = await target.Doozer.StatAsync(target.Path).ConfigureAwait(false);
        if (!stat.Exists)
        {
            return new(target, Revision.Missing);
        }

        if (stat.Length != OrleansFiles.Tombstone.Length)
        {
            return null;
        }

        var file = await target.Doozer.GetAsync(target.Path).ConfigureAwait(false);
        var isAbsent = file is null || OrleansFiles.IsCleared(file.Path, file.Value.Span);
        return isAbsent ? new(target, file?.Revision ?? Revision.Missing) : null;
    }

    public override ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        draft.Require(new(target.Path, CompareKind.At, _revision));
        return default;
    }

    public override ValueTask<bool> RecoverFromConflictAsync(CancellationToken cancellationToken)
    {
        // A tombstone may have expired.
        var wasCleared = _revision != Revision.Missing;
        _revision = Revision.Missing;
        return new(wasCleared);
    }
}
