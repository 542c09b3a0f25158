namespace Orleans.Doozer.Streaming;

/// <summary>Adds the events and the mark of some commits to the transaction that writes their state.</summary>
internal sealed class JointWrite(StateCommitter owner, List<StagedCommit> commits) : IJointWrite
{
    /// <summary>Adds the parts of some commits to those of their state.</summary>
    /// <param name="doozer">The state's store.</param>
    /// <param name="commits">The commits.</param>
    /// <param name="requireSameStore">Throws unless a provider uses that store.</param>
    /// <param name="parts">The parts of the write.</param>
    public static void AddParts(
        IDoozer doozer, List<StagedCommit> commits, Func<StreamStore, ValueTask> requireSameStore, List<WritePart> parts)
    {
        parts.Add(new EventsPart(doozer, commits, requireSameStore));

        // A state applies one event at a time. A mark's conditions already include its batch, which gives it the handler's room.
        if (commits.Find(static commit => commit.Mark is not null)?.Mark is { } mark)
        {
            parts.Add(new MarkPart(doozer, mark));
        }
        else if (FindCause(commits) is { } cause)
        {
            parts.Add(new HandlerRoom(doozer, cause));
        }
    }

    public void AddParts(IDoozer doozer, List<WritePart> parts) => AddParts(doozer, commits, owner.RequireSameStoreAsync, parts);

    public void OnFailed(Exception failure) => owner.OnWriteFailed(commits, failure);

    private static string? FindCause(List<StagedCommit> commits) =>
        commits.SelectMany(static commit => commit.Batches).FirstOrDefault(static batch => batch.Cause is not null).Cause;
}
