using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>
/// Implements a FIFO queue for a few items per second. Delivery is at-most-once: an item is deleted before it is returned.
/// </summary>
/// <param name="doozer">The store.</param>
/// <param name="directory">The queue's directory, which must contain nothing else.</param>
public sealed class Backlog(IDoozer doozer, string directory)
{
    private const int ContendedItems = 16;

    // Only one consumer can get the first item, so those of one client take turns instead of competing for it.
    private static readonly ConditionalWeakTable<IDoozer, Turns> TurnsByClient = [];

    /// <summary>Enqueues an item.</summary>
    public Task AddAsync(ReadOnlyMemory<byte> item, CancellationToken cancellationToken = default) =>
        doozer.Transaction().Append(directory, item).CommitAsync(cancellationToken);

    /// <summary>Dequeues the first item, and waits while the queue is empty.</summary>
    /// <remarks>
    /// Concurrent calls through one client are served in order, and fail together if one finds the store unavailable. Different
    /// clients compete for each item.
    /// </remarks>
    /// <param name="cancellationToken">
    /// Cancels the wait. If the call is already deleting an item, it awaits the outcome for up to the request timeout, and
    /// returns that item. A call that throws <see cref="OperationCanceledException"/> has removed nothing.
    /// </param>
    /// <exception cref="DoozerOutcomeUnknownException">A deletion got no answer, so its item may be lost.</exception>
    public Task<ReadOnlyMemory<byte>> TakeAsync(CancellationToken cancellationToken = default) =>
        TurnsByClient.GetValue(doozer, static _ => new())
            .RunAsync(directory, () => TakeFirstAsync(cancellationToken), cancellationToken);

    private async Task<ReadOnlyMemory<byte>> TakeFirstAsync(CancellationToken cancellationToken)
    {
        var limit = 1;
        while (true)
        {
            try
            {
                var page = await doozer.ReadPageAsync(directory + "/*", after: null, limit, default, cancellationToken)
                    .ConfigureAwait(false);
                foreach (var item in page.Entries)
                {
                    if (await TryDeleteAsync(item, cancellationToken).ConfigureAwait(false))
                    {
                        return item.Value;
                    }

                    // Other clients take items too. A longer page saves a read after each item that they get.
                    limit = ContendedItems;
                }

                if (page.Entries.Length == 0)
                {
                    await doozer.WaitAsync(directory + "/*", page.Revision.Next, cancellationToken).ConfigureAwait(false);
                }
            }
            catch (DoozerTooLateException)
            {
                // The revision has left the history, so the queue is read again.
            }
        }
    }

    private async Task<bool> TryDeleteAsync(DoozerEntry item, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            // The conditional delete succeeds for only one consumer. Canceling it could lose the item.
            var deleted = await doozer.If(item.Path).IsAt(item.Revision)
                .Delete(item.Path)
                .CommitAsync(CancellationToken.None).ConfigureAwait(false);
            return deleted.Succeeded;
        }
        catch (DoozerException exception) when (exception is not DoozerOutcomeUnknownException)
        {
            // The item is still in the queue.
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }
    }
}
