namespace Orleans.Doozer;

/// <summary>
/// One concern of a state's transaction, such as its ETag, its fences or its events. A part supplies its conditions and writes, and
/// decides what their failure means. <see cref="WriteLoop"/> calls it, one method at a time.
/// </summary>
internal abstract class WritePart
{
    /// <summary>Adds the part's conditions and writes to the next attempt.</summary>
    public abstract ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken);

    /// <summary>Examines an attempt whose conditions were false. It throws if its own condition has ended the write.</summary>
    /// <returns>True if its own condition was false, and another attempt can succeed. Each part limits how often it does so.</returns>
    public virtual ValueTask<bool> RecoverFromConflictAsync(CancellationToken cancellationToken) => new(false);

    /// <summary>Examines an error of the store.</summary>
    /// <returns>True if nothing was written, and the part has changed what it adds to the next attempt.</returns>
    public virtual bool RecoverFromRefusal(DoozerException refusal) => false;

    /// <summary>Reports the revision of the transaction's last change.</summary>
    public virtual void OnCommitted(Revision revision)
    {
    }
}
