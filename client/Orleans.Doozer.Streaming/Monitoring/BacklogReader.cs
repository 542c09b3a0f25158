namespace Orleans.Doozer.Streaming;

/// <summary>Reads a provider's backlog from the store, so that a queue without a reader shows too.</summary>
internal sealed class BacklogReader(IDoozer doozer) : IStreamDirectories
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the totals of the queues, in the order of their numbers.</summary>
    /// <exception cref="DoozerException">The store did not answer within 5 s, or rejected a read.</exception>
    public static async Task<StreamTotals[]> ReadAsync(StreamStore store, CancellationToken cancellationToken)
    {
        using var scope = UnsampledScope.Start();
        using var timeout = new CancellationTokenSource(Timeout, store.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            // The age uses this process's clock, because reading the store's clock costs a write.
            var now = store.Time.GetUtcNow();
            return await StreamTotals.ReadAsync(new BacklogReader(store.Client), store.Files, now, either.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new DoozerUnavailableException($"the store did not answer within {Timeout.TotalSeconds} s");
        }
    }

    public async Task<int> CountAsync(string directory, CancellationToken cancellationToken)
    {
        var stat = await doozer.StatAsync(directory, cancellationToken: cancellationToken).ConfigureAwait(false);
        return stat.IsDirectory ? stat.Length : 0;
    }

    public async Task<DateTimeOffset?> FindFirstTimeAsync(string directory, CancellationToken cancellationToken)
    {
        var page = await doozer.ReadPageAsync(directory + "/*", after: null, limit: 1, cancellationToken: cancellationToken)
            .ConfigureAwait(false);
        return page.Entries.FirstOrDefault()?.Time;
    }
}
