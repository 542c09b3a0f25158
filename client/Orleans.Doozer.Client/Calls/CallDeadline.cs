using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>
/// The deadline of one application call, including all its waits and retries. Before the first connection, it restarts with each
/// step of connecting and excludes the time in which this process was starved of CPU. The <see cref="StoreStartup"/> of a silo
/// extends it.
/// </summary>
internal readonly struct CallDeadline(
    TimeProvider time, TimeSpan limit, ConnectionProgress progress, StoreStartup? startup = null)
{
    // Timers have millisecond resolution, so a shorter remainder counts as expired.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);
    private readonly long _started = time.GetTimestamp();
    private readonly TimeSpan _stalledAtStart = progress.StalledTime;
    private readonly StoreStartup? _startup = startup is { IsWaiting: true } ? startup : null;

    /// <summary>The maximum timeout that a timer supports, in whole days.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(49);

    /// <summary>
    /// Gets the thread pool's counters for a timeout's message. A starved pool delays replies, which looks like an outage.
    /// </summary>
    public static string ThreadPoolState =>
        $"thread pool: {ThreadPool.ThreadCount} threads, {ThreadPool.PendingWorkItemCount} queued work items";

    /// <summary>Validates a timeout argument, and reports it under the caller's parameter name.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is negative or too long.</exception>
    public static void ValidateTimeout(TimeSpan timeout, [CallerArgumentExpression(nameof(timeout))] string? name = null)
    {
        if (timeout != Timeout.InfiniteTimeSpan && (timeout < TimeSpan.Zero || timeout > MaxTimeout))
        {
            throw new ArgumentOutOfRangeException(name, timeout, $"a timeout must be from zero to {MaxTimeout.Days} days, or "
                + "Timeout.InfiniteTimeSpan");
        }
    }

    /// <summary>Gets the remaining time, or zero if the deadline has passed.</summary>
    public TimeSpan Remaining
    {
        get
        {
            var allowed = limit + (progress.StalledTime - _stalledAtStart);
            var remaining = allowed - time.GetElapsedTime(Math.Max(_started, progress.AdvancedAt));
            if (_startup?.Extend(time.GetElapsedTime(_started), limit) is { } extended && extended > remaining)
            {
                remaining = extended;
            }

            return remaining >= Resolution ? remaining : TimeSpan.Zero;
        }
    }

    /// <summary>Gets whether the deadline has passed.</summary>
    public bool IsExpired => Remaining == TimeSpan.Zero;

    /// <summary>
    /// Formats the elapsed time. It differs from the timeout if the deadline restarted or the call failed early.
    /// </summary>
    public override string ToString()
    {
        var seconds = time.GetElapsedTime(_started).TotalSeconds;
        return seconds < 10 ? $"{seconds:0.#} s" : $"{seconds:0} s";
    }
}
