namespace Orleans.Doozer.Streaming;

/// <summary>
/// Runs a <see cref="DelayedMover"/> when a batch is due, so that an idle provider is not polled. Every silo does this, because
/// the cleaner may hang, or have a release without delayed events. The others wait a little longer, and so rarely compete with it.
/// </summary>
internal sealed class DelayedSchedule(IDoozer doozer, StreamFiles files, TimeProvider time, Func<bool> isCleaner)
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    // Each pass reads the store's clock, which takes a write, so batches that are due in quick succession share a pass.
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100);

    // The store's clock can jump, or run faster than this silo's timers.
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);

    /// <summary>Runs until it is canceled, or a request fails.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var mover = new DelayedMover(doozer, files);
        while (true)
        {
            var grace = isCleaner() ? TimeSpan.Zero : Grace;
            var outlook = await mover.RunAsync(grace, cancellationToken).ConfigureAwait(false);
            var pause = Task.Delay(outlook is null ? Grace : MinPause + grace, time, cancellationToken);
            if (outlook is not null)
            {
                await WaitAsync(outlook, cancellationToken).ConfigureAwait(false);
            }

            await pause.ConfigureAwait(false);
        }
    }

    /// <summary>Waits until the next batch is due or changes, or until another one precedes it.</summary>
    private async Task WaitAsync(DelayedOutlook outlook, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(outlook.Remaining < MaxPause ? outlook.Remaining : MaxPause, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var changes = doozer.WatchAsync(DelayedBatches.GlobOf(files), outlook.Revision.Next, either.Token);
            await foreach (var change in changes.ConfigureAwait(false))
            {
                var isEarlier = outlook.First is null || string.CompareOrdinal(change.Path, outlook.First) < 0;
                if (change.Path == outlook.First || (isEarlier && change.Kind == DoozerEventKind.Set))
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // The time for the next pass has come.
        }
        catch (DoozerTooLateException)
        {
            // Large writes can displace the history at once. A pass does not need it, so this only costs polling.
        }
    }
}
