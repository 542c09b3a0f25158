namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Lets concurrent writes share one WAITAOF, which covers all earlier writes of its connection and blocks it.</summary>
/// <param name="waitAofAsync">Sends WAITAOF, and returns how many primaries and replicas have synced.</param>
internal sealed class RedisSync(Func<Task<int[]?>> waitAofAsync)
{
    private readonly Lock _lock = new();
    private Task _latest = Task.CompletedTask;
    private bool _isLatestSent = true;

    /// <summary>Waits until the primary and one replica have synced the writes that are already queued. After one failure, all
    /// later calls fail at once, so that the run does not wait for a timeout for each remaining write.</summary>
    public Task WaitAsync()
    {
        lock (_lock)
        {
            if (_isLatestSent)
            {
                _isLatestSent = false;
                _latest = SendAfterAsync(_latest);
            }

            return _latest;
        }
    }

    private async Task SendAfterAsync(Task previous)
    {
        // This leaves the caller's lock and its grain's scheduler.
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            _isLatestSent = true;
        }

        if (await waitAofAsync() is not [1, >= 1])
        {
            throw new OrleansException("a write was not replicated: Redis' primary and one replica did not sync it in time");
        }
    }
}
