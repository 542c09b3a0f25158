namespace Orleans.Doozer.Streaming;

/// <summary>Signals when a queue's next page is worth reading, so that an idle queue is not polled.</summary>
internal sealed class ReadTrigger(IDoozer doozer, string glob, TimeProvider time) : IDisposable
{
    // After a page with this many files, more are probably on their way. A short pause then costs less than a watch, and makes
    // the next page larger.
    private const int BusyFiles = 3;
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(10);
    private static readonly Task<Revision> AtOnce = Task.FromResult<Revision>(default);

    private CancellationTokenSource? _waiting;

    /// <summary>Gets a task that completes with a revision which the next page must include, or fails with its watch.</summary>
    public Task<Revision> Fired { get; private set; } = AtOnce;

    /// <summary>Starts to wait for the files that follow a page.</summary>
    public void Arm(DoozerPage page)
    {
        Fire();
        if (page.HasMore)
        {
            return;
        }

        _waiting = new();
        Fired = page.Entries.Length >= BusyFiles ? PauseAsync(_waiting.Token) : WatchAsync(page.Revision.Next, _waiting.Token);
        Fired.Ignore();
    }

    /// <summary>Cancels the wait, and signals at once.</summary>
    public void Fire()
    {
        if (!Fired.IsCompleted)
        {
            _waiting?.Cancel();
        }

        _waiting?.Dispose();
        _waiting = null;
        Fired = AtOnce;
    }

    public void Dispose() => Fire();

    private async Task<Revision> PauseAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(BusyPause, time, cancellationToken).ConfigureAwait(false);
        return default;
    }

    private async Task<Revision> WatchAsync(Revision from, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var change in doozer.WatchAsync(glob, from, cancellationToken).ConfigureAwait(false))
            {
                if (change.Kind == DoozerEventKind.Set)
                {
                    return change.Revision;
                }
            }
        }
        catch (DoozerTooLateException)
        {
            // Large writes can displace the history at once. The page does not need it, so this only costs polling.
            return await PauseAsync(cancellationToken).ConfigureAwait(false);
        }

        throw new InvalidOperationException($"the watch of {glob} completed without an event");
    }
}
