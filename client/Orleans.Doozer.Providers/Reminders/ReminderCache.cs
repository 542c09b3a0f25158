namespace Orleans.Doozer;

/// <summary>
/// A silo's cache of all reminders, kept current by a watch. Orleans repeatedly reads the silo's whole range, in 30 calls at a
/// time, and the cache serves these reads from memory.
/// </summary>
internal sealed class ReminderCache(IDoozer doozer, ReminderFiles files) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private TaskCompletionSource _next = NewSignal();
    private Task _following = Task.CompletedTask;
    private bool _isFollowing;
    private ReminderRows? _rows;

    /// <summary>Returns the reminders once the cache includes all changes up to a revision.</summary>
    /// <exception cref="DoozerException">The reminders cannot be read, for example because access is denied.</exception>
    public async Task<ReminderRows> ReadAsync(Revision revision, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task next;
            lock (_lock)
            {
                if (_rows is { } rows && rows.Revision >= revision)
                {
                    return rows;
                }

                next = _next.Task;
                if (!_isFollowing)
                {
                    _isFollowing = true;
                    _following = EmptyContext.StartAsync(FollowAsync);
                }
            }

            await next.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _following.ConfigureAwait(false);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task FollowAsync()
    {
        try
        {
            await foreach (var state in doozer.FollowAsync(files.Root + "/**", _stop.Token).ConfigureAwait(false))
            {
                Replace(new ReminderRows(files, state)).SetResult();
            }
        }
        catch (Exception exception)
        {
            // Waiting callers receive the error, and the next call restarts the watch. The stale rows are dropped.
            var waiting = Replace(null);
            waiting.SetException(exception);
            _ = waiting.Task.Exception;
        }
    }

    private TaskCompletionSource Replace(ReminderRows? rows)
    {
        lock (_lock)
        {
            (_rows, _isFollowing, var waiting, _next) = (rows, rows is not null, _next, NewSignal());
            return waiting;
        }
    }
}
