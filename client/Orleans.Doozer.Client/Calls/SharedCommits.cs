namespace Orleans.Doozer;

/// <summary>
/// Commits independent writes. Concurrent ones share a transaction, which the nodes forward, replicate and remember once. Each
/// caller still gets the result that its own transaction would have had.
/// </summary>
internal sealed class SharedCommits
{
    // An access token's later writes wait until its rate has paid for the whole transaction.
    private const int MaxWrites = 32;
    private const int MaxBytes = 64 * 1024;
    private readonly IDoozer _doozer;
    private readonly RequestBatcher<PendingWrite> _batcher;

    public SharedCommits(IDoozer doozer, TimeProvider time)
    {
        _doozer = doozer;
        _batcher = new(MaxWrites, MaxBytes, static one => one.Write.Path.Length + one.Write.Value.Length, CommitGroups, time);
    }

    /// <summary>Makes a write that always changes a file, and returns its revision, or null if the condition is false.</summary>
    public Task<Revision?> TryWriteAsync(DoozerWrite write, DoozerCompare? condition = null)
    {
        var pending = new PendingWrite(write, condition);
        _batcher.Add(pending);
        return pending.Task;
    }

    /// <summary>Determines whether the cause may be a single write, or a limit that only their sum exceeds.</summary>
    private static bool MaySucceedAlone(DoozerException exception) =>
        !exception.IsThrottled && exception.Code is not (DoozerErrorCode.Unavailable or DoozerErrorCode.OutcomeUnknown);

    /// <summary>Writes one transaction for each context, so that call filters and traces see each caller's own.</summary>
    private void CommitGroups(List<PendingWrite> batch)
    {
        foreach (var group in batch.GroupBy(static one => (one.Context, one.Condition)))
        {
            _ = CommitAsync([.. group]);
        }
    }

    private async Task CommitAsync(List<PendingWrite> group)
    {
        // An async method does not leak its changes of the context to its caller.
        if (group[0].Caller is { } caller)
        {
            ExecutionContext.Restore(caller);
        }
        else
        {
            // The caller has suppressed the flow of its context, but the others in its group need their entries.
            group[0].Context?.Restore();
        }

        TransactionResult result;
        try
        {
            DoozerCompare[] conditions = group[0].Condition is { } condition ? [condition] : [];
            var transaction = new DoozerTransaction(conditions, [.. group.Select(static one => one.Write)], []);
            result = await _doozer.CommitAsync(transaction).ConfigureAwait(false);
        }
        catch (DoozerException exception) when (group.Count > 1 && MaySucceedAlone(exception))
        {
            group.ForEach(one => _ = CommitAsync([one]));
            return;
        }
        catch (Exception exception)
        {
            _batcher.Complete(group.Count);
            group.ForEach(one => one.SetException(exception));
            return;
        }

        _batcher.Complete(group.Count);

        // Each write of a transaction has its own revision.
        var first = result.Revision.Value - group.Count + 1;
        for (var i = 0; i < group.Count; i++)
        {
            group[i].SetResult(result.Succeeded ? new Revision(first + i) : null);
        }
    }

    private sealed class PendingWrite(DoozerWrite write, DoozerCompare? condition)
        : TaskCompletionSource<Revision?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public DoozerWrite Write => write;

        public DoozerCompare? Condition => condition;

        public CallContext? Context { get; } = CallContext.Capture();

        /// <summary>Gets the caller's whole context, which also has the decision not to sample its trace.</summary>
        public ExecutionContext? Caller { get; } = ExecutionContext.Capture();
    }
}
