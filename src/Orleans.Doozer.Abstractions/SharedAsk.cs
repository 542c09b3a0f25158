namespace Orleans.Doozer;

/// <summary>
/// Shares one query among callers. A recent result is reused, and callers that arrive during a query wait for its result. Queries
/// run only on demand.
/// </summary>
internal sealed class SharedAsk<T>(TimeSpan fresh, TimeProvider time)
{
    private readonly Lock _lock = new();
    private object? _about;
    private Task<T>? _answer;
    private long _askedAt;

    /// <summary>Returns the shared result for the key <paramref name="about"/>, which is compared by reference.</summary>
    public Task<T> GetAsync(object about, Func<Task<T>> ask)
    {
        lock (_lock)
        {
            var isFresh = _answer is not null && ReferenceEquals(_about, about)
                && (!_answer.IsCompleted || (_answer.IsCompletedSuccessfully && time.GetElapsedTime(_askedAt) < fresh));
            if (!isFresh)
            {
                _about = about;
                _askedAt = time.GetTimestamp();
                _answer = Task.Run(ask);
            }

            return _answer!;
        }
    }
}
