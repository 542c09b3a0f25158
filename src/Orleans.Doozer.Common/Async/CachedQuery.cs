using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>
/// Shares one query among callers. A recent result is reused, and callers that arrive during a query wait for its result. Queries
/// run only on demand.
/// </summary>
internal sealed class CachedQuery<T>(TimeSpan maxAge, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly ConditionalWeakTable<object, Run> _runs = [];

    /// <summary>Returns the shared result for the key <paramref name="key"/>, which is compared by reference.</summary>
    public Task<T> GetAsync(object key, Func<Task<T>> query)
    {
        lock (_lock)
        {
            if (_runs.TryGetValue(key, out var last) && IsFresh(last))
            {
                return last.Result;
            }

            var run = new Run(time.GetTimestamp(), BackgroundWork.Run(() => Task.Run(query)));
            _runs.AddOrUpdate(key, run);
            return run.Result;
        }
    }

    private bool IsFresh(Run run) =>
        !run.Result.IsCompleted || (run.Result.IsCompletedSuccessfully && time.GetElapsedTime(run.StartedAt) < maxAge);

    private sealed record Run(long StartedAt, Task<T> Result);
}
