namespace Orleans.Doozer.Streaming;

/// <summary>
/// Gives the events that a handler publishes the room that its batch has reserved (<see cref="Ceiling"/>). A node recognizes them
/// by a condition on that batch. It is added only after a refusal, because writes with different conditions cannot share a
/// transaction, and a publication must not fail merely because the batch has left its queue.
/// </summary>
internal static class HandlerRoom
{
    /// <summary>Names the batch in the request context, which also reaches the grains that the handler calls.</summary>
    public static void Enter(string batch) => RequestContext.Set(StreamFiles.HandledBatchKey, batch);

    /// <summary>Removes the handler's batch from an exported request context, so that it is not stored, and returns it.</summary>
    public static string? TakeBatch(Dictionary<string, object>? context) =>
        context is not null && context.Remove(StreamFiles.HandledBatchKey, out var batch) ? batch as string : null;

    /// <summary>
    /// Commits a publication, and repeats it as a handler's if it is refused while the handler's batch is queued.
    /// </summary>
    public static Task<TransactionResult> CommitAsync(
        IDoozer doozer, DoozerTransaction publication, string? batch, CancellationToken cancellationToken) => batch is null
        ? doozer.CommitAsync(publication, null, cancellationToken)
        : CommitInHandlerAsync(doozer, publication, batch, cancellationToken);

    private static async Task<TransactionResult> CommitInHandlerAsync(
        IDoozer doozer, DoozerTransaction publication, string batch, CancellationToken cancellationToken)
    {
        try
        {
            return await doozer.CommitAsync(publication, null, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerException refusal) when (refusal.IsFull)
        {
            if (await TryRepeatAsync(doozer, publication, batch, cancellationToken).ConfigureAwait(false) is { } result)
            {
                return result;
            }

            throw;
        }
    }

    /// <summary>Repeats a refused publication as a handler's. Returns null if the refusal stands, without the batch.</summary>
    public static async Task<TransactionResult?> TryRepeatAsync(
        IDoozer doozer, DoozerTransaction publication, string batch, CancellationToken cancellationToken)
    {
        try
        {
            var transaction = publication with { If = [.. publication.If, new(batch, CompareKind.Exists)] };
            var result = await doozer.CommitAsync(transaction, null, cancellationToken).ConfigureAwait(false);
            if (result.Succeeded || (await doozer.StatAsync(batch, default, cancellationToken).ConfigureAwait(false)).Exists)
            {
                return result;
            }

            return null;
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.AccessDenied)
        {
            // The batch belongs to a provider that this access token may not read.
            return null;
        }
    }
}
