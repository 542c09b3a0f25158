namespace Orleans.Doozer;

/// <summary>Runs one call at a time for each key, in the order of arrival. It keeps nothing for a key without calls.</summary>
internal sealed class Turns
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (SemaphoreSlim Turn, int Calls)> _queues = new(StringComparer.Ordinal);

    /// <summary>Runs a call after the earlier ones of its key. The token cancels only the wait for them.</summary>
    public async Task<T> RunAsync<T>(string key, Func<Task<T>> call, CancellationToken cancellationToken)
    {
        var turn = Join(key);
        try
        {
            await turn.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                return await call().ConfigureAwait(false);
            }
            finally
            {
                turn.Release();
            }
        }
        finally
        {
            Leave(key);
        }
    }

    private SemaphoreSlim Join(string key)
    {
        lock (_lock)
        {
            var (turn, calls) = _queues.GetValueOrDefault(key);
            _queues[key] = (turn ?? new SemaphoreSlim(1), calls + 1);
            return _queues[key].Turn;
        }
    }

    private void Leave(string key)
    {
        lock (_lock)
        {
            var (turn, calls) = _queues[key];
            if (calls > 1)
            {
                _queues[key] = (turn, calls - 1);
                return;
            }

            _queues.Remove(key);
            turn.Dispose();
        }
    }
}
