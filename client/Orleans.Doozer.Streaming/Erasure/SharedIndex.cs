namespace Orleans.Doozer.Streaming;

/// <summary>
/// Lets erasures share an index of the store. Each query sees an update that began after its call, and the queries that wait
/// together share that update.
/// </summary>
/// <param name="create">Returns an empty index.</param>
/// <param name="updateAsync">Brings an index up to date. After a failure, the next update must make up for it.</param>
/// <param name="time">The clock.</param>
internal sealed class SharedIndex<TIndex>(
    Func<TIndex> create, Func<TIndex, CancellationToken, Task> updateAsync, TimeProvider time)
    where TIndex : class
{
    // An index only grows, and has the keys of erased grains, so it is dropped regularly.
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private Task _lastTurn = Task.CompletedTask;
    private TIndex? _index;
    private long _calls;
    private long _coveredCalls;

    /// <summary>Runs a query, whose result must not refer to the index's collections.</summary>
    public async Task<T> QueryAsync<T>(Func<TIndex, T> query, CancellationToken cancellationToken)
    {
        var call = Interlocked.Increment(ref _calls);
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var previous = Interlocked.Exchange(ref _lastTurn, turn.Task);
        try
        {
            // A scan must not occupy the scheduler of the calling grain.
            await previous.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            var index = Volatile.Read(ref _index);
            if (index is null || call > _coveredCalls)
            {
                index = await UpdateAsync(index, cancellationToken).ConfigureAwait(false);
            }

            return query(index);
        }
        finally
        {
            EndTurnAsync(previous, turn).Ignore();
        }
    }

    // A canceled query must not let the next one overtake the query that is still running.
    private static async Task EndTurnAsync(Task previous, TaskCompletionSource turn)
    {
        await previous.ConfigureAwait(false);
        turn.SetResult();
    }

    private async Task<TIndex> UpdateAsync(TIndex? kept, CancellationToken cancellationToken)
    {
        var calls = Interlocked.Read(ref _calls);
        var index = kept ?? create();
        await updateAsync(index, cancellationToken).ConfigureAwait(false);
        _coveredCalls = calls;
        if (kept is null)
        {
            Volatile.Write(ref _index, index);
            DropLaterAsync().Ignore();
        }

        return index;
    }

    private async Task DropLaterAsync()
    {
        await Task.Delay(Lifetime, time).ConfigureAwait(false);
        Volatile.Write(ref _index, null);
    }
}
