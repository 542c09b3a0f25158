namespace Orleans.Doozer.Streaming;

/// <summary>Reads a provider's backlog from the store, so that a queue without a reader shows too.</summary>
internal static class BacklogReader
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the totals of the queues, in the order of their numbers.</summary>
    /// <exception cref="DoozerException">The store did not answer within 5 s, or rejected a read.</exception>
    public static Task<StreamTotals[]> ReadAsync(StreamStore store, CancellationToken cancellationToken)
    {
        // The age uses this process's clock, because reading the store's clock costs a write.
        var now = store.Time.GetUtcNow();
        var reader = new StreamDirectories(store.Client, read: default);
        return ReadInTimeAsync(store, token => StreamTotals.ReadAsync(reader, store.Files, now, token), cancellationToken);
    }

    /// <summary>Determines whether a reader has recorded that a batch waits for room.</summary>
    /// <exception cref="DoozerException">The store did not answer within 5 s, or rejected a read.</exception>
    public static async Task<bool> LacksRoomAsync(StreamStore store, CancellationToken cancellationToken)
    {
        var page = await ReadInTimeAsync(
            store, token => store.Client.ReadPageAsync(store.Files.RoomRecords, null, 1, default, token), cancellationToken)
            .ConfigureAwait(false);
        return page.Entries.Length > 0;
    }

    private static async Task<T> ReadInTimeAsync<T>(
        StreamStore store, Func<CancellationToken, Task<T>> read, CancellationToken cancellationToken)
    {
        using var scope = UnsampledScope.Start();
        using var timeout = new CancellationTokenSource(Timeout, store.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await read(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new DoozerUnavailableException($"the store did not answer within {Timeout.TotalSeconds} s");
        }
    }
}
