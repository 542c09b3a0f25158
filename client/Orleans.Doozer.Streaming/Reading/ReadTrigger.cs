#pragma warning disable CA2007 // Every continuation must return to the agent's scheduler, which protects the state.

namespace Orleans.Doozer.Streaming;

/// <summary>Signals when a queue has new files. It watches a quiet queue, and polls a busy one.</summary>
internal sealed class ReadTrigger(IDoozer doozer, string glob, TimeProvider time) : IDisposable
{
    private readonly ReadPace _pace = new();
    private CancellationTokenSource? _waiting;
    private TaskCompletionSource? _signal;
    private WatchedFiles? _watched;

    /// <summary>Gets a task that completes when the next page is due, or fails with the watch.</summary>
    public Task Fired => _signal?.Task ?? Task.CompletedTask;

    /// <summary>Gets a revision that the next page must include.</summary>
    public Revision Revision => _watched?.Revision ?? default;

    /// <summary>Starts to wait for the files that follow a page which was read.</summary>
    public void Arm(DoozerPage page)
    {
        _pace.OnRead(page.Entries.Length);
        WaitAfter(page);
    }

    /// <summary>Takes the page that the watch has brought, or returns null if the page must be read.</summary>
    public DoozerPage? TakePage(TimeSpan now)
    {
        if (_watched?.TakePage() is not { } page)
        {
            return null;
        }

        _pace.OnWatched(page.Entries.Length, now);
        if (_pace.IsBusy)
        {
            WaitAfter(page);
        }
        else
        {
            _signal = CreateSignal();
        }

        return page;
    }

    /// <summary>Cancels the wait, and signals at once.</summary>
    public void Fire()
    {
        _waiting?.Cancel();
        _waiting?.Dispose();
        _waiting = null;
        _signal = null;
        _watched = null;
    }

    public void Dispose() => Fire();

    // The changes that have arrived together are all collected before the reader continues.
    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void WaitAfter(DoozerPage page)
    {
        Fire();
        if (page.HasMore)
        {
            return;
        }

        _waiting = new();
        _signal = CreateSignal();
        WaitAsync(page.Revision.Next, _waiting.Token).Ignore();
    }

    private async Task WaitAsync(Revision from, CancellationToken cancellationToken)
    {
        try
        {
            if (_pace.IsBusy || !await TryWatchAsync(from, cancellationToken))
            {
                await Task.Delay(ReadPace.BusyPause, time, cancellationToken);
                cancellationToken.ThrowIfCancellationRequested();
                _signal!.TrySetResult();
            }
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            // If files are signaled already, they are read instead, and the next watch reports a lasting failure.
            _watched = null;
            _signal!.TrySetException(exception);
            Fired.Ignore();
        }
    }

    /// <summary>Signals each new file, until the next page must be read. Returns false if the history is too short.</summary>
    private async Task<bool> TryWatchAsync(Revision from, CancellationToken cancellationToken)
    {
        _watched = new();
        try
        {
            await foreach (var change in doozer.WatchAsync(glob, from, cancellationToken))
            {
                cancellationToken.ThrowIfCancellationRequested();
                _watched.Add(change);
                if (change.Kind == DoozerEventKind.Set)
                {
                    _signal!.TrySetResult();
                }

                if (_watched.NeedsRead)
                {
                    return true;
                }
            }
        }
        catch (DoozerTooLateException) when (!cancellationToken.IsCancellationRequested)
        {
            // Large writes can displace the history at once. The page does not need it, so this only costs polling.
            _watched = null;
            return false;
        }

        throw new InvalidOperationException($"the watch of {glob} has completed");
    }
}
