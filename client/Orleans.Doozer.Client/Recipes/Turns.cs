namespace Orleans.Doozer;

/// <summary>Runs one call at a time for each key, in the order of arrival. It keeps nothing for a key without calls.</summary>
internal sealed class Turns
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, CallQueue> _queues = new(StringComparer.Ordinal);

    /// <summary>Runs a call after the earlier ones of its key. The token cancels only the wait for them.</summary>
    public async Task<T> RunAsync<T>(string key, Func<Task<T>> call, CancellationToken cancellationToken)
    {
        var queue = Join(key);
        try
        {
            await queue.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                if (queue.Outage is { } outage)
                {
                    throw new DoozerUnavailableException(outage);
                }

                return await call().ConfigureAwait(false);
            }
            catch (DoozerUnavailableException exception)
            {
                // Each call would otherwise add its timeout to the wait of the next.
                Close(key, queue, exception.Message);
                throw;
            }
            finally
            {
                queue.Release();
            }
        }
        finally
        {
            Leave(key, queue);
        }
    }

    private CallQueue Join(string key)
    {
        lock (_lock)
        {
            if (!_queues.TryGetValue(key, out var queue))
            {
                queue = new();
                _queues.Add(key, queue);
            }

            queue.Calls++;
            return queue;
        }
    }

    /// <summary>Makes the waiting calls fail in their turn. Later calls form a new queue.</summary>
    private void Close(string key, CallQueue queue, string outage)
    {
        lock (_lock)
        {
            queue.Outage = outage;
            Remove(key, queue);
        }
    }

    private void Leave(string key, CallQueue queue)
    {
        lock (_lock)
        {
            queue.Calls--;
            if (queue.Calls == 0)
            {
                Remove(key, queue);
                queue.Dispose();
            }
        }
    }

    private void Remove(string key, CallQueue queue)
    {
        if (_queues.GetValueOrDefault(key) == queue)
        {
            _queues.Remove(key);
        }
    }

    private sealed class CallQueue() : SemaphoreSlim(1)
    {
        public int Calls { get; set; }

        /// <summary>Gets or sets the error of the call that found the store unavailable.</summary>
        public string? Outage { get; set; }
    }
}
