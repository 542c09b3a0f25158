namespace Orleans.Doozer.Streaming;

/// <summary>Adds the events, the timeouts and the mark of some commits to the transaction that writes their state.</summary>
internal sealed class JointWrite(CommitTarget target, List<StagedCommit> commits, Action<List<StagedCommit>, Exception> onFailed)
    : IJointWrite
{
    public void AddParts(List<WritePart> parts)
    {
        var batches = Merge(out var names);
        parts.Add(new EventsPart(target, batches, names?.Count ?? 0));
        if (names is not null)
        {
            parts.Add(target.Timeouts.CreateReplacement(target.Doozer, target.Path, names, target.Known));
        }

        // A state applies one event at a time. A mark's conditions already include its batch, which gives it the handler's room.
        if (commits.Find(static commit => commit.Mark is not null)?.Mark is { } mark)
        {
            parts.Add(new MarkPart(target.Doozer, mark));
        }
        else if (batches.Find(static batch => batch.Cause is not null).Cause is { } cause)
        {
            parts.Add(new HandlerRoom(target.Doozer, cause));
        }
    }

    public void OnCommitted() => commits.ForEach(static commit => commit.IsWritten = true);

    public void OnFailed(Exception failure) => onFailed(commits, failure);

    /// <summary>Returns the batches in their order, without the timeouts that a later commit replaces or cancels.</summary>
    /// <param name="names">The names of the timeouts that change, and whether each is scheduled in the end, or null.</param>
    private List<OutgoingBatch> Merge(out Dictionary<string, bool>? names)
    {
        names = null;
        var batches = new List<OutgoingBatch>();
        foreach (var commit in commits)
        {
            foreach (var name in commit.Names)
            {
                batches.RemoveAll(batch => batch.Name == name);
                names ??= [];
                names[name] = Array.Exists(commit.Batches, batch => batch.Name == name);
            }

            batches.AddRange(commit.Batches);
        }

        return batches;
    }
}
