namespace Orleans.Doozer.Streaming;

/// <summary>The files of one queue.</summary>
/// <param name="Queue">The queue's number.</param>
/// <param name="Queued">The number of batches that are not finished.</param>
/// <param name="Age">The age of the first of them, or zero.</param>
/// <param name="Failed">The number of batches in <c>failed</c>.</param>
internal sealed record QueueBacklog(int Queue, int Queued, TimeSpan Age, int Failed);

/// <summary>Reads a provider's backlog from the store, so that a queue without a reader shows too.</summary>
internal static class BacklogReader
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <exception cref="DoozerException">The store did not answer within 5 s, or rejected a read.</exception>
    public static async Task<QueueBacklog[]> ReadAsync(StreamStore store, CancellationToken cancellationToken)
    {
        using var scope = UnsampledScope.Start();
        using var timeout = new CancellationTokenSource(Timeout, store.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var queues = Enumerable.Range(0, StreamFiles.QueueCount);
            return await Task.WhenAll(queues.Select(queue => ReadQueueAsync(store, queue, either.Token))).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new DoozerUnavailableException($"the store did not answer within {Timeout.TotalSeconds} s");
        }
    }

    private static async Task<QueueBacklog> ReadQueueAsync(StreamStore store, int queue, CancellationToken cancellationToken)
    {
        var directory = store.Files.QueueOf(queue);
        var queued = await CountAsync(store, directory, cancellationToken).ConfigureAwait(false);
        var failed = await CountAsync(store, store.Files.FailedOf(queue), cancellationToken).ConfigureAwait(false);
        var age = queued == 0 ? TimeSpan.Zero : await ReadAgeAsync(store, directory, cancellationToken).ConfigureAwait(false);
        return new(queue, queued, age, failed);
    }

    private static async Task<int> CountAsync(StreamStore store, string directory, CancellationToken cancellationToken)
    {
        var stat = await store.Client.StatAsync(directory, cancellationToken: cancellationToken).ConfigureAwait(false);
        return stat.IsDirectory ? stat.Length : 0;
    }

    // The age uses this process's clock, because reading the store's clock costs a write.
    private static async Task<TimeSpan> ReadAgeAsync(StreamStore store, string directory, CancellationToken cancellationToken)
    {
        var page = await store.Client.ReadPageAsync(directory + "/*", after: null, limit: 1, cancellationToken: cancellationToken)
            .ConfigureAwait(false);
        var now = store.Time.GetUtcNow();
        return page.Entries is [{ Time: { } written }] && written < now ? now - written : TimeSpan.Zero;
    }
}
