namespace Orleans.Doozer.Streaming;

/// <summary>Marks an event as applied, on the condition that its batch and its marks are as they were read.</summary>
internal sealed class MarkPart(IDoozer doozer, MarkChange mark) : WritePart
{
    public override ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        Array.ForEach(mark.Conditions, draft.Require);
        draft.AddStreamWrite(mark.Write);
        return default;
    }

    // The marks change only together with the state, whose part reports that.
    public override async ValueTask<bool> RecoverFromConflictAsync(CancellationToken cancellationToken)
    {
        var queued = await doozer.StatAsync(mark.Event.Batch, default, cancellationToken).ConfigureAwait(false);
        AppliedMarks.RequireQueued(mark.Event, queued.Revision);
        return false;
    }
}
