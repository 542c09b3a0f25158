using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>Groups the changes of a watch.</summary>
internal static class ChangeBatches
{
    private const int MaxChanges = 1000;

    /// <summary>Waits for each next change, and yields it together with those that have already arrived.</summary>
    public static async IAsyncEnumerable<DoozerEvent[]> ReadAsync(
        IAsyncEnumerable<DoozerEvent> watch, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var events = watch.GetAsyncEnumerator(end.Token);
        var next = events.MoveNextAsync().AsTask();
        try
        {
            while (await next.ConfigureAwait(false))
            {
                var batch = new List<DoozerEvent>();
                while (batch.Count < MaxChanges && next is { IsCompletedSuccessfully: true, Result: true })
                {
                    batch.Add(events.Current);
                    next = events.MoveNextAsync().AsTask();
                }

                yield return [.. batch];
            }
        }
        finally
        {
            // An enumerator must not be disposed while MoveNextAsync is pending.
            await end.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await events.DisposeAsync().ConfigureAwait(false);
        }
    }
}
