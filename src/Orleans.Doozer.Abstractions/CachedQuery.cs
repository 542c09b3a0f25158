namespace Orleans.Doozer;

/// <summary>
/// Shares one query among callers. A recent result is reused, and callers that arrive during a query wait for its result. Queries
/// run only on demand.
/// </summary>
internal sealed class CachedQuery<T>(TimeSpan maxAge, TimeProvider time)
{
    private readonly Lock _lock = new();
    private object? _key;
    private Task<T>? _result;
    private long _startedAt;

    /// <summary>Returns the shared result for the key <paramref name="key"/>, which is compared by reference.</summary>
    public Task<T> GetAsync(object key, Func<Task<T>> query)
    {
        lock (_lock)
        {
            var isFresh = _result is not null && ReferenceEquals(_key, key)
                && (!_result.IsCompleted || (_result.IsCompletedSuccessfully && time.GetElapsedTime(_startedAt) < maxAge));
            if (!isFresh)
            {
                _key = key;
                _startedAt = time.GetTimestamp();
                _result = Task.Run(query);
            }

            return _result!;
        }
    }
}
