namespace Orleans.Doozer.Streaming;

/// <summary>
/// Gives the events that a handler publishes the room that its batch has reserved (<see cref="Ceiling"/>). A node recognizes them
/// by a condition on that batch. It is added only after a refusal, because writes with different conditions cannot share a
/// transaction, and a publication must not fail merely because the batch has left its queue.
/// </summary>
/// <param name="doozer">The store.</param>
/// <param name="batch">The path of the batch whose handler publishes.</param>
internal sealed class HandlerRoom(IDoozer doozer, string batch) : WritePart
{
    private Claim _claim;

    private enum Claim
    {
        NotNeeded,
        Made,
        Withdrawn,
    }

    /// <summary>Names the batch in the request context, which also reaches the grains that the handler calls.</summary>
    public static void Enter(string batch) => RequestContext.Set(StreamFiles.HandledBatchKey, batch);

    /// <summary>Removes the handler's batch from an exported request context, so that it is not stored, and returns it.</summary>
    public static string? TakeBatch(Dictionary<string, object>? context) =>
        context is not null && context.Remove(StreamFiles.HandledBatchKey, out var batch) ? batch as string : null;

    /// <summary>Commits a handler's plain publication.</summary>
    /// <param name="doozer">The store.</param>
    /// <param name="publication">The conditions and the appends.</param>
    /// <param name="batch">The handler's batch.</param>
    /// <param name="refusal">The error of an attempt that the caller has made, if any.</param>
    public static Task<TransactionResult> PublishAsync(
        IDoozer doozer, DoozerTransaction publication, string batch, DoozerException? refusal)
    {
        var room = new HandlerRoom(doozer, batch);
        if (refusal is not null)
        {
            room.RecoverFromRefusal(refusal);
        }

        return WriteLoop.CommitAsync(doozer, [new Publication(publication), room], CancellationToken.None);
    }

    public override ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        if (_claim == Claim.Made)
        {
            draft.Require(new(batch, CompareKind.Exists));
        }

        return default;
    }

    public override bool RecoverFromRefusal(DoozerException refusal)
    {
        if (_claim == Claim.NotNeeded && refusal.IsFull)
        {
            _claim = Claim.Made;
            return true;
        }

        // The batch can belong to a provider that this access token may not read.
        if (_claim == Claim.Made && refusal.Code == DoozerErrorCode.AccessDenied)
        {
            _claim = Claim.Withdrawn;
            return true;
        }

        return false;
    }

    public override async ValueTask<bool> RecoverFromConflictAsync(CancellationToken cancellationToken)
    {
        if (_claim != Claim.Made || (await doozer.StatAsync(batch, default, cancellationToken).ConfigureAwait(false)).Exists)
        {
            return false;
        }

        _claim = Claim.Withdrawn;
        return true;
    }

    private sealed class Publication(DoozerTransaction transaction) : WritePart
    {
        public override ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
        {
            Array.ForEach(transaction.If, draft.Require);
            Array.ForEach(transaction.Then, draft.AddStreamWrite);
            return default;
        }
    }
}
